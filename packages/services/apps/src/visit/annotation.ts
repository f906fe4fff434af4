/** On an Ingress: `off`, or the path to ask for in place of those of its rules. */
export const checkAnnotation: string = "apps.revoada.dev/check";

/** Whether a request can ask for this path as it stands. A query is allowed. */
export function isPlainPath(path: string): boolean {
  return /^\/[!-~]{0,1023}$/.test(path) && !path.includes("#");
}
