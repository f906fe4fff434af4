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

/** What a master that has the repository's directory says of it. */
export interface Whereabouts {
  readonly node: string;
  readonly server?: string;
  /** Such a master names no server, also if it has one. */
  readonly isOfEarlierRelease?: boolean;
}

/** A master of an earlier release counts as a client of the others' server, so that an upgrade does not seem to move the backups to its disk. */
export function holdersOf(answers: readonly Whereabouts[]): readonly Omit<Whereabouts, "isOfEarlierRelease">[] {
  const server = answers.find((answer) => answer.server !== undefined)?.server;
  return answers.map(({ isOfEarlierRelease, ...holder }) =>
    isOfEarlierRelease === true && server !== undefined ? { ...holder, server } : holder,
  );
}
