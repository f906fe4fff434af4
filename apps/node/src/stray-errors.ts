/** Keeps an error that a plugin's own timer or promise does not catch from ending the daemon. It fails `health` instead. */
import { AsyncLocalStorage } from "node:async_hooks";
import { InvariantError, type Logger, type NodeService, type ServiceInstance } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";

/** Tells which plugin an uncaught error belongs to. */
export class StrayErrors {
  /** The plugin that began the work in progress. */
  readonly #caller = new AsyncLocalStorage<string>();
  /** The name of each plugin by the directory of its code. */
  readonly #directories = new Map<string, string>();
  readonly #lastErrors = new Map<string, string>();

  /** Creates a plugin's instance, so that what its members begin is known as its work. */
  async create(service: NodeService, directory: string): Promise<ServiceInstance> {
    const { name } = service;
    this.#directories.set(directory, name);
    const instance = await this.#caller.run(name, () => service.create());
    // A proxy must not replace the members of a frozen object. What is no object is refused by the node.
    if (Object.isFrozen(instance)) return instance;
    return new Proxy(instance, {
      get: (target, key) => {
        const member: unknown = Reflect.get(target, key);
        if (typeof member !== "function") return member;
        return (...input: unknown[]): unknown => this.#caller.run(name, () => member.apply(target, input));
      },
    });
  }

  /** The service that catches the errors, and reports them. It must start before the plugins. */
  service(): NodeService {
    return {
      name: "stray-errors",
      create: () => ({
        start: ({ logger }) => this.#catchErrors(logger),
        problems: () =>
          Array.from(this.#lastErrors, ([name, error]) => ({
            subject: "service",
            message: `the service ${name} did not catch an error: ${error}. Repair it, then restart the node`,
            failsHealth: true,
          })),
      }),
    };
  }

  #catchErrors(logger: Logger): AsyncDisposable {
    const stop = (): void => void process.off("uncaughtException", onError);
    const onError = (error: unknown, origin: NodeJS.UncaughtExceptionOrigin): void => {
      // The node's own timers inherit the caller too, so only a rejection is judged by it.
      const name = this.#thrower(error) ?? (origin === "unhandledRejection" ? this.#caller.getStore() : undefined);
      if (name === undefined || error instanceof InvariantError) {
        stop();
        process.nextTick(() => {
          throw error;
        });
        return;
      }
      const message = messageOf(error);
      if (this.#lastErrors.get(name) !== message)
        logger.error("a service did not catch an error", { service: name, error });
      this.#lastErrors.set(name, message);
    };
    process.on("uncaughtException", onError);
    return { [Symbol.asyncDispose]: async () => stop() };
  }

  /** The plugin in whose code the error was made. */
  #thrower(error: unknown): string | undefined {
    const frames = error instanceof Error ? (error.stack ?? "").split("\n") : [];
    const top = frames.find((line) => /^\s+at /.test(line) && !/[( ]node:|<anonymous>\)?$/.test(line)) ?? "";
    return [...this.#directories].find(([directory]) => top.includes(`${directory}/`))?.[1];
  }
}
