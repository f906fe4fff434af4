import { readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { Home } from "../layers.ts";
import { GroupNode } from "../node-group.ts";
import { TortureError, type Watch } from "./watch.ts";
import type * as Replica from "./worker.ts";

const logEndLines = 8;
const script = new URL("./worker.ts", import.meta.url);

/** One member of a group. Its log lines go to a file beside its directory, which disk faults do not reach. */
export class Member extends GroupNode<typeof Replica> {
  readonly name: string;
  readonly #logFile: string;
  readonly #watch: Watch;
  #crash: string | undefined;
  /** What the replica last said of itself; undefined until it has started. */
  standing: Replica.Standing | undefined;

  constructor(home: Home, watch: Watch, nodeArguments?: readonly string[]) {
    const logFile = `${home.directory}.log`;
    // Processes that start repeatedly compile the same modules: once is enough.
    const cache = join(dirname(logFile), "compile-cache");
    const env = { ...process.env, NODE_COMPILE_CACHE: cache, TORTURE_LOG_FILE: logFile };
    super(script, home, { fromSources: true, nodeArguments, env });
    this.name = basename(home.directory);
    this.#logFile = logFile;
    this.#watch = watch;
  }

  /** True from the start of the replica to the end of its process. */
  get isUp(): boolean {
    return this.standing !== undefined;
  }

  protected override onEvent(standing: Replica.Standing): void {
    this.standing = standing;
    this.#watch.notify();
  }

  protected override onCrash(how: number | string | null): void {
    this.standing = undefined;
    this.#crash = `${this.name} ended by itself (${how})`;
    this.#watch.notify();
  }

  override async kill(): Promise<void> {
    this.standing = undefined;
    await super.kill();
    this.#watch.notify();
  }

  /** Stops in order. */
  async stop(): Promise<void> {
    await this.call("stop");
    await this.kill();
  }

  /** Throws where the process or its replica has given up by itself. */
  check(): void {
    if (this.#crash !== undefined) throw new TortureError(this.#crash);
    if (this.standing?.role !== "stopped") return;
    const logEnd = readFileSync(this.#logFile, "utf8").trimEnd().split("\n").slice(-logEndLines).join("\n");
    throw new TortureError(`the replica of ${this.name} has stopped by itself; the end of its log:\n${logEnd}`);
  }
}
