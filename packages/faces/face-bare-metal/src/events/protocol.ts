import { Notifier } from "@revoada/utils";

const maxResultBytes = 64 * 1024;

/** The conversation with one run of an event listener: it writes `READY`, reads an event, and writes `RESULT`. */
export class ListenerProtocol {
  readonly #changed = new Notifier();
  readonly #onViolation: (output: string) => void;
  #state: "acknowledged" | "ready" | "busy" | "closed" = "acknowledged";
  #pending = "";
  #result = "";

  constructor(onViolation: (output: string) => void) {
    this.#onViolation = onViolation;
  }

  /** Takes standard output. A result needs no preceding event, since a restarted daemon replays the whole run. */
  receive(bytes: Uint8Array): void {
    if (this.#state === "closed") return;
    this.#pending += Buffer.from(bytes).toString("latin1");
    for (;;) {
      const [header = "", length] = /^(?:READY|RESULT (\d+))\n/.exec(this.#pending) ?? [];
      const end = header.length + Number(length ?? 0);
      if (end > maxResultBytes || (header === "" && /\n|.{32}/.test(this.#pending))) {
        this.#onViolation(this.#pending.slice(0, 80));
        return this.close();
      }
      if (header === "" || end > this.#pending.length) return this.#changed.notify();
      this.#state = length === undefined ? "ready" : "acknowledged";
      if (length !== undefined) this.#result = this.#pending.slice(header.length, end);
      this.#pending = this.#pending.slice(end);
    }
  }

  close(): void {
    this.#state = "closed";
    this.#changed.notify();
  }

  async ready(signal: AbortSignal): Promise<void> {
    await this.#changed.until(() => this.#state === "ready" || this.#state === "closed", signal);
    if (this.#state === "closed")
      throw new Error("the event listener exited or wrote something other than READY or RESULT");
  }

  /** Sends an event with `write`. Resolves with the result, which is empty if the listener gave none. */
  async send(write: () => Promise<void>, signal: AbortSignal): Promise<string> {
    if (this.#state !== "ready") return "";
    [this.#state, this.#result] = ["busy", ""];
    await write();
    await this.#changed.until(() => this.#state !== "busy", signal);
    return this.#result;
  }
}
