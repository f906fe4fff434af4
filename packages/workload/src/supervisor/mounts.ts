/** A file or a directory of the host that a program sees at another path. */
export interface LaunchMount {
  readonly source: string;
  readonly path: string;
  readonly readOnly: boolean;
}

/** An existing host path. `real` has its symbolic links resolved. */
export interface HostEntry {
  readonly real: string;
  readonly isDirectory: boolean;
}

/** Quotes one shell argument. */
export function quote(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}

const parentOf = (path: string): string => path.slice(0, path.lastIndexOf("/")) || "/";

const isBelow = (path: string, directory: string): boolean =>
  path.startsWith(directory === "/" ? "/" : `${directory}/`);

/**
 * Builds a private root that binds every entry of the host's, for mount points missing in `/`. Uses a single call of
 * `mount`, which dominates the cost.
 */
const ownRoot = `make_root() {
  target=$(echo "$scratch" | sed 's/ /\\\\040/g')/root
  set --
  for entry in /* /.[!.]*; do
    case $entry in *[[:space:]]*) continue ;; esac
    if [ -L "$entry" ]; then cp -P "$entry" "$scratch/root$entry"; continue
    elif [ -d "$entry" ]; then set -- "$@" "$scratch/root$entry"
    elif [ -f "$entry" ]; then : > "$scratch/root$entry"
    else continue
    fi
    echo "$entry $target$entry none rbind 0 0"
  done > "$scratch/fstab"
  mkdir "$@"
}
mkdir "$scratch/root"
make_root
mount --all --fstab "$scratch/fstab"
root=$scratch/root`;

interface MountPoint extends LaunchMount {
  readonly isDirectory: boolean;
  /** How a missing mount point is created. */
  readonly made?: { readonly in: string; readonly by: "root" | "overlay" | "volume" };
}

/** Follows the links of the part of a path that exists. */
function resolve(path: string, look: (path: string) => HostEntry | undefined): { real: string; existing: string } {
  let existing = path;
  let entry = look(existing);
  while (entry === undefined && existing !== "/") {
    existing = parentOf(existing);
    entry = look(existing);
  }
  const real = entry?.real ?? existing;
  const rest = path.slice(existing === "/" ? 0 : existing.length);
  return { real: real === "/" ? rest || "/" : `${real}${rest}`, existing: real };
}

function planMountPoints(
  mounts: readonly LaunchMount[],
  look: (path: string) => HostEntry | undefined,
): readonly MountPoint[] {
  const planned: MountPoint[] = [];
  // Parents first: a volume may be mounted inside another one.
  for (const mount of mounts.toSorted((a, b) => a.path.length - b.path.length)) {
    const { real, existing } = resolve(mount.path, look);
    const isDirectory = look(mount.source)?.isDirectory ?? true;
    const volume = planned.findLast((one) => isBelow(real, one.path));
    const by = volume !== undefined ? "volume" : existing === "/" ? "root" : "overlay";
    const isThere = volume === undefined && existing === real;
    planned.push({ ...mount, path: real, isDirectory, ...(isThere ? {} : { made: { in: existing, by } }) });
  }
  return planned;
}

/**
 * Bind-mounts a resolved path. A directory is entered and verified first, because a program could swap it for a
 * symbolic link.
 */
function bindScript(source: string, isDirectory: boolean, point: string): string {
  if (!isDirectory) return `[ ! -L ${quote(source)} ] && mount --bind ${quote(source)} ${point}`;
  return `cd ${quote(source)} && [ "$(pwd -P)" = ${quote(source)} ] && mount --no-canonicalize --rbind . ${point} && cd /`;
}

/**
 * The shell script that sets up `mounts` in a private mount namespace.
 *
 * The host is not modified: missing mount points are created in an overlay or a private root. The script needs an empty
 * directory in `scratch`, and sets `root` if a chroot is required.
 */
export function mountScript(mounts: readonly LaunchMount[], look: (path: string) => HostEntry | undefined): string {
  const planned = planMountPoints(mounts, look);
  const needsRoot = planned.some(({ made }) => made?.by === "root");
  const lines = ["root=", 'mount -t tmpfs -o mode=755 tmpfs "$scratch"', ...(needsRoot ? [ownRoot] : [])];
  const overlays = new Set(planned.flatMap(({ made }) => (made?.by === "overlay" ? [made.in] : [])));
  for (const [index, directory] of [...overlays].entries()) {
    const [upper, work] = [`"$scratch/upper${index}"`, `"$scratch/work${index}"`];
    const lower = `"$root"${quote(directory)}`;
    lines.push(
      `mkdir ${upper} ${work}`,
      `chmod --reference=${lower} ${upper}`,
      `chown --reference=${lower} ${upper} 2>/dev/null || :`,
      `mount -t overlay -o lowerdir=${lower},upperdir=${upper},workdir=${work} overlay ${lower}`,
    );
  }
  for (const { source, path, readOnly, isDirectory, made } of planned) {
    const point = `"$root"${quote(path)}`;
    if (made !== undefined) {
      lines.push(
        isDirectory ? `mkdir -p ${point}` : `mkdir -p "$root"${quote(parentOf(path))}; [ -e ${point} ] || : > ${point}`,
      );
    }
    // `set -e` ignores failures inside an AND list.
    lines.push(`${bindScript(source, isDirectory, point)} || exit 125`);
    if (readOnly) lines.push(`mount -o remount,bind,ro ${point}`);
  }
  return lines.join("\n");
}
