import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import type { Socket } from "node:net";
import { InvalidValueError } from "@revoada/fabric";
import { ignore } from "@revoada/fabric/internal/util";

/** How a program has ended. */
export interface Outcome {
  /** As a shell reports it: 127 if the program is not installed, and over 128 after a signal. */
  readonly status: number;
  readonly stdout: string;
  readonly stderr: string;
}

const killedStatus = 137;
const maxOutputLength = 64 * 2 ** 20;
const maxIdleShells = 16;
const streams = ["stdout", "stderr"] as const;
const idleShells: Shell[] = [];

/** One word for the shell, which takes nothing in single quotes as special. */
export function quoted(text: string): string {
  if (text.includes("\0")) throw new InvalidValueError("argument", text, "text without a NUL");
  return `'${text.replaceAll("'", `'\\''`)}'`;
}

/** A command that runs a program, and never a builtin, with no other variables than these. */
export function commandOf(words: readonly string[], env: Readonly<Record<string, string>>): string {
  const exports = Object.entries(env).map(([name, value]) => `export ${quoted(`${name}=${value}`)}; `);
  return `(${exports.join("")}exec ${words.map(quoted).join(" ")})`;
}

/** A command that a shell has been given. */
export interface Command {
  /** Never rejects. After `kill`, it resolves once the programs are gone. */
  readonly outcome: Promise<Outcome>;
  /** Does nothing once it has ended. */
  kill(): void;
  /** Kills it, and lets this process exit even if it does not. */
  abandon(): void;
}

interface Running {
  /** Follows the output of the command on both streams. After it comes the status, in three digits. */
  readonly marker: string;
  readonly stdout: Output;
  readonly stderr: Output;
  readonly resolve: (outcome: Outcome) => void;
}

interface Output {
  text: string;
  /** Kept apart, because a search would copy all of the text for each chunk. */
  tail: string;
}

/** A long-lived `sh` that runs one command at a time. It keeps this process alive only while it does, and exits with it. */
export class Shell {
  readonly #child: ChildProcessWithoutNullStreams;
  #running: Running | undefined;
  #isKilled = false;

  /** Starts a command in an idle shell, or in a new one. */
  static run(command: string): Command {
    const shell = idleShells.pop() ?? new Shell();
    const { promise: outcome, resolve } = Promise.withResolvers<Outcome>();
    const marker = randomUUID();
    const running = { marker, stdout: { text: "", tail: "" }, stderr: { text: "", tail: "" }, resolve };
    shell.#running = running;
    shell.#setReferenced(true);
    const end = `printf '${marker}%03d' $status`;
    shell.#child.stdin?.write(`${command}; status=$?; ${end}; ${end} >&2\n`);
    const kill = (): void => {
      if (shell.#running === running) shell.#kill();
    };
    const abandon = (): void => {
      kill();
      if (shell.#running === running) shell.#setReferenced(false);
    };
    return { outcome, kill, abandon };
  }

  private constructor() {
    // In a process group of its own, which one signal ends.
    const child = spawn("/bin/sh", [], { cwd: "/", env: {}, detached: true });
    this.#child = child;
    child.on("error", (error) => this.#onClose(error.message));
    child.on("exit", () => this.#onExit());
    child.on("close", () => this.#onClose(""));
    // Without a free file descriptor, it has no streams.
    child.stdin?.on("error", ignore("the end of the shell is reported"));
    for (const name of streams) child[name]?.setEncoding("utf8").on("data", (text: string) => this.#onText(name, text));
  }

  #onText(name: (typeof streams)[number], text: string): void {
    const running = this.#running;
    if (running === undefined) return;
    const { marker, stdout, stderr, [name]: output } = running;
    const endLength = marker.length + 3;
    if (output.text.length > maxOutputLength) return this.#kill();
    output.text += text;
    output.tail = (output.tail + text.slice(-endLength)).slice(-endLength);
    const hasEnded = ({ tail }: Output): boolean => tail.length === endLength && tail.startsWith(marker);
    if (!hasEnded(stdout) || !hasEnded(stderr)) return;
    this.#running = undefined;
    this.#setReferenced(false);
    if (!this.#isKilled && idleShells.length < maxIdleShells) idleShells.push(this);
    else this.#child.stdin.end();
    const status = Number(stdout.tail.slice(marker.length));
    running.resolve({ status, stdout: stdout.text.slice(0, -endLength), stderr: stderr.text.slice(0, -endLength) });
  }

  #kill(): void {
    const { pid, exitCode, signalCode } = this.#child;
    this.#isKilled = true;
    // Until the shell is collected, no other group can have its id.
    if (pid !== undefined && exitCode === null && signalCode === null) process.kill(-pid, "SIGKILL");
  }

  /** A program that outlived its shell could no longer be killed. The id of the group stays reserved while it has a member. */
  #onExit(): void {
    const { pid } = this.#child;
    const hasOrphan = this.#running !== undefined && !this.#isKilled;
    this.#retire();
    try {
      if (hasOrphan && pid !== undefined) process.kill(-pid, "SIGKILL");
    } catch (error) {
      ignore("the program has ended too")(error);
    }
  }

  #retire(): void {
    this.#isKilled = true;
    const position = idleShells.indexOf(this);
    if (position >= 0) idleShells.splice(position, 1);
  }

  #onClose(reason: string): void {
    this.#retire();
    const running = this.#running;
    this.#running = undefined;
    running?.resolve({ status: killedStatus, stdout: running.stdout.text, stderr: running.stderr.text + reason });
  }

  #setReferenced(isReferenced: boolean): void {
    const { stdin, stdout, stderr } = this.#child;
    for (const handle of [this.#child, ...([stdin, stdout, stderr] as (Socket | undefined)[])])
      handle?.[isReferenced ? "ref" : "unref"]();
  }
}
