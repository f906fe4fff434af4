import { Credit, streamWindow } from "./credit.ts";

/** The window that a client offers for a watch. It must hold the events of all running writes, or the watch falls further behind with each commit. */
export const watchWindow = 2_048;
const maxBytes = 1_048_576;

/** The items of a stream that the client has not acknowledged. There may be more than {@link streamWindow} only while they are small. */
export class SendWindow {
  readonly #maxItems: number;
  readonly #sizes: number[] = [];
  readonly #acknowledged = new Credit(0);
  #bytes = 0;

  /** `offered` is the client's unvalidated window. */
  constructor(offered: unknown) {
    this.#maxItems =
      typeof offered === "number" && offered > streamWindow ? Math.min(Math.floor(offered), watchWindow) : streamWindow;
  }

  get isFull(): boolean {
    return this.#sizes.length >= (this.#bytes < maxBytes ? this.#maxItems : streamWindow);
  }

  sent(bytes: number): void {
    this.#sizes.push(bytes);
    this.#bytes += bytes;
  }

  acknowledge(count: number): void {
    for (let left = count; left > 0; left--) this.#bytes -= this.#sizes.shift() ?? 0;
    this.#acknowledged.grant(1, 1);
  }

  /** Waits until the window is not full. Rejects with the reason given to {@link SendWindow.end}. */
  async room(): Promise<void> {
    while (this.isFull) await this.#acknowledged.take();
  }

  end(reason: unknown): void {
    this.#acknowledged.end(reason);
  }
}
