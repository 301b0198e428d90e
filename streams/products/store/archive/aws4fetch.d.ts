/* The types of aws4fetch name these two types of the DOM, which Node declares only as parts of `RequestInit`. */
type HeadersInit = NonNullable<RequestInit['headers']>
type BodyInit = NonNullable<RequestInit['body']>
