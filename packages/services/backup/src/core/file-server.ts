/** Finds the file server behind a directory, in the format of `/proc/self/mounts` (fstab(5)). */

const networkTypes = /^(nfs4?|cifs|smb3|fuse\.sshfs|fuse\.glusterfs)$/;

function unescaped(field: string): string {
  return field.replaceAll(/\\([0-7]{3})/g, (_, octal: string) => String.fromCodePoint(Number.parseInt(octal, 8)));
}

/** The host of `HOST:/PATH`, `USER@HOST:PATH` or `//HOST/SHARE`. Undefined if `path` is on no network file system. */
export function fileServerOf(path: string, mounts: string): string | undefined {
  const { source = "", type = "" } =
    mounts
      .split("\n")
      .map((line) => line.split(" ").map(unescaped))
      .map(([from, target = "", kind]) => ({ source: from, target, type: kind }))
      // A later mount hides an earlier one at or below its directory.
      .findLast(({ target }) => target !== "" && `${path}/`.startsWith(target.replace(/\/?$/, "/"))) ?? {};
  if (!networkTypes.test(type)) return undefined;
  const [, bracketed, plain] = /^(?:\/\/)?(?:[^@/]*@)?(?:\[([^\]]+)\]|([^:/]+))/.exec(source) ?? [];
  return bracketed ?? plain;
}
