import { execFileSync } from "node:child_process";
import { closeSync, constants, fchownSync, mkdtempSync, openSync, rmSync } from "node:fs";
import { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable } from "node:stream";
import type { RunUser } from "@revoada/fabric";
import { toolPath } from "./setup-tools.ts";

/** Node has no pipe(2), and a call of `mkfifo` costs as much as a start. */
const batchPipes = 32;
/** The read ends of unused pipes. */
const spares: number[] = [];

function makeSpares(): void {
  const directory = mkdtempSync(join(tmpdir(), "revoada-pipes-"));
  try {
    const paths = Array.from({ length: batchPipes }, (_, index) => join(directory, String(index)));
    execFileSync("mkfifo", ["-m", "600", ...paths], { env: { PATH: toolPath }, stdio: "ignore", timeout: 1_000 });
    for (const path of paths) spares.push(openSync(path, constants.O_RDONLY | constants.O_NONBLOCK));
  } finally {
    rmSync(directory, { recursive: true });
  }
}

/** Disposal closes the write end. The reader closes once the children have closed theirs. */
export interface OutputPipe extends Disposable {
  readonly writer: number;
  readonly reader: Readable;
}

/**
 * A pipe that `user` can reopen as `/dev/stdout`, which Linux refuses for the socket pairs of `spawn`. Undefined on other
 * systems and after a failure, such as a full temporary directory: the program should start anyway.
 */
export function outputPipe(user: RunUser | undefined): OutputPipe | undefined {
  if (process.platform !== "linux") return undefined;
  let fd: number | undefined;
  try {
    if (spares.length === 0) makeSpares();
    fd = spares.pop() as number;
    if (user !== undefined) fchownSync(fd, user.uid, user.gid);
    const writer = openSync(`/proc/self/fd/${fd}`, constants.O_WRONLY);
    return { writer, reader: new Socket({ fd, writable: false }), [Symbol.dispose]: () => closeSync(writer) };
  } catch {
    if (fd !== undefined) closeSync(fd);
    return undefined;
  }
}
