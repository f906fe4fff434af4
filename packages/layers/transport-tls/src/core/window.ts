import { ProtocolViolationError } from "../errors.ts";

/**
 * The receiving side of a stream's flow control.
 *
 * The sender may be ahead of the consumer by `windowBytes`, plus one larger message for which memory was reserved.
 */
export class ReceiveWindow {
  readonly windowBytes: number;
  #granted: number;
  #received = 0;
  #consumed = 0;

  constructor(windowBytes: number) {
    this.windowBytes = windowBytes;
    this.#granted = windowBytes;
  }

  /** Received and not yet consumed. */
  get heldBytes(): number {
    return this.#received - this.#consumed;
  }

  /** Counts received bytes. Throws `TRANSPORT_PROTOCOL_VIOLATION` if they exceed the sender's credit. */
  receive(bytes: number): void {
    this.#received += bytes;
    if (this.#received > this.#granted) {
      throw new ProtocolViolationError(`stream bytes beyond the credit: ${this.#received} of ${this.#granted}`);
    }
  }

  /** The additional credit that the remaining bytes of a message need. */
  shortfall(remainingBytes: number): number {
    return Math.max(0, this.#received + remainingBytes - this.#granted);
  }

  /** Lets the sender send `bytes` more. */
  grant(bytes: number): void {
    this.#granted += bytes;
  }

  /** Counts consumed bytes. Returns the credit to send, which is 0 until half a window has accumulated. */
  consume(bytes: number): number {
    this.#consumed += bytes;
    return this.#withheld < this.windowBytes / 2 ? 0 : this.refill();
  }

  /** Grants the window up to its full width; returns the credit to send now. */
  refill(): number {
    const credit = Math.max(0, this.#withheld);
    this.#granted += credit;
    return credit;
  }

  get #withheld(): number {
    return this.#consumed + this.windowBytes - this.#granted;
  }
}

/** The sending side of a stream's flow control: the unused credit. */
export class SendWindow {
  #credit: number;

  constructor(initialBytes: number) {
    this.#credit = initialBytes;
  }

  get creditBytes(): number {
    return this.#credit;
  }

  /** Adds credit. Throws `TRANSPORT_PROTOCOL_VIOLATION` if the total is implausibly large. */
  add(bytes: number): void {
    this.#credit += bytes;
    if (this.#credit > 0xffff_ffff) throw new ProtocolViolationError(`stream credit of ${this.#credit} bytes`);
  }

  use(bytes: number): void {
    this.#credit -= bytes;
  }
}
