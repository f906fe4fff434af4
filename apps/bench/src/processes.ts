import { fileURLToPath } from "node:url";
import { PeerProcess } from "./peer-process.ts";

/** A process that does not answer within this time has failed. */
const callTimeoutMs = 180_000;
const main = new URL("./worker-main.ts", import.meta.url);

/** What a parent sends to its worker. */
export interface Call {
  readonly id: number;
  readonly name: string;
  readonly args: readonly unknown[];
}

/** What a worker sends to its parent. */
export type Message =
  | { readonly type: "answer"; readonly id: number; readonly result: unknown }
  | { readonly type: "refusal"; readonly id: number; readonly code: string; readonly message: string }
  | { readonly type: "event"; readonly event: unknown };

/** A call failed although its process is alive. */
export class RefusalError extends Error {
  override readonly name = "RefusalError";
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

export interface WorkerOptions {
  readonly nodeArguments?: readonly string[] | undefined;
  /** Benchmarks run compiled code: type stripping would add 30 MiB per process. */
  readonly fromSources?: boolean;
  readonly env?: NodeJS.ProcessEnv;
}

type ArgumentsOf<Export> = Export extends (...args: infer Arguments) => unknown ? Arguments : never;
type ResultOf<Export> = Export extends (...args: never) => infer Result ? Awaited<Result> : never;

/** A process that loads a module, whose exported functions this process calls. */
export class Worker<Module> extends PeerProcess {
  readonly #arguments: readonly string[];
  readonly #env: NodeJS.ProcessEnv | undefined;
  readonly #waiting = new Map<number, PromiseWithResolvers<unknown>>();
  #calls = 0;

  constructor(module: URL, { nodeArguments = [], fromSources = false, env }: WorkerOptions = {}) {
    super();
    const located = ({ href }: URL): string =>
      fromSources ? href : href.replace(/^(.*)\/src\/(.+)\.ts$/, "$1/dist/$2.js");
    const conditions = fromSources ? ["--conditions=@revoada/source"] : [];
    this.#arguments = [...conditions, ...nodeArguments, fileURLToPath(located(main)), located(module)];
    this.#env = env;
    this.start();
  }

  /** Starts a new process, unless one runs. */
  start(): void {
    if (this.isAlive) return;
    const child = this.spawn(process.execPath, this.#arguments, {
      stdio: ["ignore", "inherit", "inherit", "ipc"],
      serialization: "advanced",
      env: this.#env,
    });
    child.on("message", (message: Message) => {
      if (message.type === "answer") this.#waiting.get(message.id)?.resolve(message.result);
      else if (message.type === "refusal")
        this.#waiting.get(message.id)?.reject(new RefusalError(message.code, message.message));
      else if (child === this.child && !child.killed) this.onEvent?.(message.event);
    });
    child.once("exit", (code, signal) => {
      for (const { reject } of this.#waiting.values()) reject(new Error(`a worker ended (${code ?? signal})`));
      if (!child.killed) this.onCrash?.(code ?? signal);
    });
  }

  /** Receives the events of the process, except those that arrive after a kill. */
  protected onEvent?(event: unknown): void;

  /** Called when the process ends by itself. */
  protected onCrash?(how: number | string | null): void;

  /** Calls a function of the module. Any error but a {@link RefusalError} means that the process has ended. */
  async call<Name extends keyof Module & string>(
    name: Name,
    ...args: ArgumentsOf<Module[Name]>
  ): Promise<ResultOf<Module[Name]>> {
    if (!this.isAlive) throw new Error("a worker has ended");
    const id = (this.#calls += 1);
    const answer = Promise.withResolvers<unknown>();
    const giveUp = (): void =>
      answer.reject(new RefusalError("TIMEOUT", `no answer to ${name} within ${callTimeoutMs} ms`));
    const timer = setTimeout(giveUp, callTimeoutMs);
    this.#waiting.set(id, answer);
    try {
      // Ignore send errors; the exit handler rejects pending calls.
      this.child?.send({ id, name, args } satisfies Call, () => {});
      return (await answer.promise) as ResultOf<Module[Name]>;
    } finally {
      clearTimeout(timer);
      this.#waiting.delete(id);
    }
  }
}
