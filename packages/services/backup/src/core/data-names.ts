/** Data is named `NAMESPACE/CLAIM` or `HOST:/PATH`, where the host is a node or an NFS server. A directory in it continues that name. */

/** True for `HOST:/PATH`, and for `/PATH`, which means that path on any node. */
export const isPathName = (name: string): boolean => /^([^/]+:)?\//.test(name);

/** Without empty parts, `.` and `..`. */
export function normalPath(path: string): string {
  const parts: string[] = [];
  for (const part of path.split("/")) {
    if (part === "..") parts.pop();
    else if (part !== "" && part !== ".") parts.push(part);
  }
  return `/${parts.join("/")}`;
}

/** One spelling for each name. */
export function normalName(name: string): string {
  const [, host = "", path] = /^([^/]+:)?(\/.*)$/s.exec(name) ?? [];
  return path === undefined ? normalPath(name).slice(1) : host + normalPath(path);
}

/** True if the path or name is `outer`, or below it. */
export function liesIn(inner: string | undefined, outer: string | undefined): boolean {
  return inner !== undefined && outer !== undefined && `${inner}/`.startsWith(outer.replace(/\/?$/, "/"));
}

/** The way from `outer` down to `inner`. Undefined unless that is strictly below it. */
export function pathBelow(inner: string, outer: string): string | undefined {
  return inner !== outer && liesIn(inner, outer) ? inner.slice(outer.replace(/\/?$/, "/").length) : undefined;
}

/** Gives a name of the form `/PATH` its node. */
export function onNode(name: string, node: string | undefined): string {
  return name.startsWith("/") && node !== undefined ? `${node}:${name}` : name;
}

/** A word for a command that we print. */
export function quoted(name: string): string {
  return /^[\w@%+=:,./-]+$/.test(name) ? name : `'${name.replaceAll("'", String.raw`'\''`)}'`;
}
