import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import { type PinnedPath, pinPath } from "@revoada/utils/runtime";
import { isRoot, quote, spawnDetached, toolPath } from "./setup-tools.ts";

/** A pinned file or directory of a mount namespace. */
export interface NamespaceFile extends PinnedPath {
  readonly original: string;
  /** Its name in the namespace's commands. */
  readonly operand: string;
}

/** The command prefix that enters a new mount namespace. */
export const unshareMounts: readonly string[] = [
  "unshare",
  ...(isRoot ? [] : ["--user", "--map-current-user", "--keep-caps"]),
  "--mount",
  "--propagation=slave",
];

/** A mount namespace in which a program's root is built. */
export abstract class MountNamespace {
  /** The shell that holds it. */
  abstract readonly pid: number;

  /** Runs commands that print nothing, one call at a time. A failure ends the shell. */
  abstract run(...commands: readonly (readonly string[])[]): Promise<void>;

  /** Translates a path of the namespace for this process. Valid after the first command, for paths without links. */
  outside(path: string): string {
    return join(`/proc/${this.pid}/root`, path);
  }

  /** Pins `path` below a trusted or pinned directory. */
  async pin(root: string | NamespaceFile, path: string): Promise<NamespaceFile> {
    const parent = typeof root === "string" ? { path: this.outside(root), original: root } : root;
    const pinned = await pinPath(parent.path, path);
    const original = join(parent.original, path);
    // A user namespace cannot use this process's descriptors. Its programs have this process's user, so they gain nothing by a swap.
    return { ...pinned, original, operand: isRoot ? pinned.path : original };
  }
}

/** A new mount namespace, held by a shell that runs commands in it. Processes that have joined it keep it alive. */
export class NewMountNamespace extends MountNamespace implements Disposable {
  readonly #shell: ChildProcess;
  readonly #failure: Promise<Error>;

  constructor() {
    super();
    // From util-linux 2.39 on, `mount` prefers move_mount(2), which does not follow a pinned target.
    const env = { PATH: toolPath, LIBMOUNT_FORCE_MOUNT2: "always" };
    const shell = spawnDetached([...unshareMounts, "/bin/sh", "-e"], { env });
    let message = "";
    shell.stderr?.setEncoding("utf8").on("data", (text: string) => (message = `${message}${text}`.slice(0, 1_000)));
    shell.stdin?.on("error", () => undefined);
    this.#shell = shell;
    this.#failure = new Promise((resolve) => {
      shell.on("error", resolve);
      shell.once("close", () => resolve(new Error(message.split("\n")[0] || "the mount helper was killed")));
    });
  }

  get pid(): number {
    return this.#shell.pid ?? 0;
  }

  run(...commands: readonly (readonly string[])[]): Promise<void> {
    return new Promise((resolve, reject) => {
      // Shells drop this byte, and would use another path than the one that was checked.
      if (commands.flat().some((word) => word.includes("\0"))) throw new Error("a path contains a null byte");
      void this.#failure.then(reject);
      this.#shell.stdout?.once("data", () => resolve());
      this.#shell.stdin?.write(`${commands.map((words) => words.map(quote).join(" ")).join("\n")}\necho\n`);
    });
  }

  [Symbol.dispose](): void {
    if (this.#shell.pid !== undefined) this.#shell.kill("SIGKILL");
  }
}

/** The `mount` command. Without `--no-canonicalize` it would turn a pinned path back into a name. */
export function mount(...args: readonly string[]): readonly string[] {
  return ["mount", "--no-mtab", "--no-canonicalize", ...args];
}
