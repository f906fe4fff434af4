import { randomUUID } from "node:crypto";
import {
  closeSync,
  constants,
  existsSync,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsync,
  mkdirSync,
  openSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  renameSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { promisify } from "node:util";
import { spend } from "@revoada/format";

const { O_RDONLY, O_DIRECTORY, O_NOFOLLOW, O_NONBLOCK } = constants;
/** Linux's flag to get a handle without opening the file, which for a device could have effects. */
const pathOnly = 0o10000000;
const maxTextBytes = 4 * 1024 * 1024;

export interface FileOwner {
  readonly uid: number;
  readonly gid: number;
}

/** A path to an open file that no later rename or symbolic link can redirect. */
function pathOf(descriptor: number): string {
  return `/proc/self/fd/${descriptor}`;
}

function canPin(): boolean {
  return existsSync("/proc/self/fd");
}

function closing<Result>(descriptor: number, use: (descriptor: number) => Result): Result {
  try {
    return use(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/**
 * The files of an allocation. Tasks write here and the daemon may be root, so no access follows a symbolic link out of
 * the directory, even one that is created during the access. Paths are relative to the root.
 *
 * Without `/proc`, as on macOS, links are checked just before the access.
 */
export class AllocationDirectory {
  readonly root: string;

  constructor(root: string) {
    mkdirSync(root, { recursive: true });
    closing(openSync(root, O_RDONLY), (descriptor) => fchmodSync(descriptor, 0o755));
    this.root = realpathSync(root);
  }

  /** Calls `use` with a stable path to an existing file or directory, and with its real path relative to the root. */
  visit<Result>(path: string, use: (stable: string, real: string) => Result): Result {
    const absolute = join(this.root, this.#inside(join(this.root, path)));
    if (!canPin()) {
      const real = realpathSync(absolute);
      return use(real, this.#inside(real));
    }
    return closing(openSync(absolute, pathOnly), (descriptor) =>
      use(pathOf(descriptor), this.#inside(readlinkSync(pathOf(descriptor)))),
    );
  }

  /** Calls `use` with a stable path to a directory, which is created if necessary, writable for every task. */
  inDirectory<Result>(path: string, use: (stable: string) => Result, mode = 0o777): Result {
    const clean = this.#inside(join(this.root, path));
    if (clean === "") return use(this.root);
    return this.inDirectory(dirname(clean), (parent) => {
      const child = join(parent, basename(clean));
      const isNew = mkdirSync(child, { recursive: true }) !== undefined;
      return closing(openSync(child, O_RDONLY | O_DIRECTORY | O_NOFOLLOW), (descriptor) => {
        if (isNew) fchmodSync(descriptor, mode);
        return use(canPin() ? pathOf(descriptor) : child);
      });
    });
  }

  makeDirectory(path: string, mode?: number): void {
    this.inDirectory(path, () => undefined, mode);
  }

  /** Replaces a file atomically, before it returns. Resolves once the content would survive a power loss. */
  async write(path: string, content: string | Uint8Array, mode: number, owner?: FileOwner): Promise<void> {
    const written = this.inDirectory(dirname(path), (parent) => {
      const temporary = join(parent, `.${randomUUID()}`);
      const descriptor = openSync(temporary, "wx", 0o600);
      try {
        writeFileSync(descriptor, content);
        if (owner !== undefined) fchownSync(descriptor, owner.uid, owner.gid);
        fchmodSync(descriptor, mode & 0o777);
        renameSync(temporary, join(parent, basename(path)));
        return descriptor;
      } catch (error) {
        closeSync(descriptor);
        throw error;
      }
    });
    await promisify(fsync)(written).finally(() => closeSync(written));
  }

  readText(path: string): string {
    return closing(
      this.visit(path, (stable) => openSync(stable, O_RDONLY | O_NONBLOCK)),
      (descriptor) => {
        const stats = fstatSync(descriptor);
        if (!stats.isFile() || stats.size > maxTextBytes)
          throw new Error(`${path} is not a file of at most ${maxTextBytes} bytes`);
        spend(2_000 + stats.size / 8);
        return readFileSync(descriptor, "utf8");
      },
    );
  }

  #inside(absolute: string): string {
    const path = relative(this.root, absolute);
    if (path === ".." || path.startsWith("../")) throw new Error("Path escapes the alloc directory");
    return path;
  }
}
