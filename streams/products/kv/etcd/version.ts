/** The version of etcd whose API this is. */
export const apiVersion = '3.7.0'
