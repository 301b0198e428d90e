import { servePage } from '../servePage.ts'

servePage('examples/chat').listen(8080, 'localhost', () => console.log('http://localhost:8080')) // Open it in three tabs.
