import type { Logger } from "@revoada/fabric";
import { Notifier } from "@revoada/utils";
import type { ProcessConfig } from "../config/process-config.ts";

/** Events arrive in batches from a whole cluster, which would overflow supervisord's default of 10. */
const minBufferSize = 1000;

/** The buffered events of one `[eventlistener:x]` section. Each event goes to one of its processes. */
export class EventPool {
  readonly #name: string;
  readonly #logger: Logger;
  readonly #filled = new Notifier();
  readonly #buffer: string[] = [];
  #serial = 0;
  config: Pick<ProcessConfig, "events" | "bufferSize">;

  constructor(name: string, config: EventPool["config"], logger: Logger) {
    this.#name = name;
    this.config = config;
    this.#logger = logger;
  }

  subscribes(type: string): boolean {
    return this.config.events.some((wanted) => wanted === "EVENT" || `${type}_`.startsWith(`${wanted}_`));
  }

  add(serial: number, type: string, payload: string): void {
    // Listeners read text, so the length counts characters.
    const header = `ver:3.0 server:supervisor serial:${serial} pool:${this.#name} poolserial:${this.#serial++} eventname:${type} len:${[...payload].length}`;
    if (this.#buffer.push(`${header}\n${payload}`) > Math.max(this.config.bufferSize, minBufferSize)) {
      this.#buffer.shift();
      this.#logger.warn("event buffer overflowed; discarding the oldest event", { pool: this.#name });
    }
    this.#filled.notify();
  }

  /** Hands the oldest event to `deliver`, and puts it back unless the result is OK. */
  async deliverNext(deliver: (event: string) => Promise<string>, signal: AbortSignal): Promise<void> {
    await this.#filled.until(() => this.#buffer.length > 0, signal);
    const event = this.#buffer.shift();
    if (event === undefined) return;
    try {
      if ((await deliver(event)) !== "OK") throw new Error(`the event listener ${this.#name} rejected an event`);
    } catch (error) {
      this.#buffer.unshift(event);
      this.#filled.notify();
      throw error;
    }
  }
}
