import type { Readable } from "node:stream";
import { errors } from "../core/status.ts";
import type { Splitter } from "./splitters.ts";

/** The memory that requests may still take. */
export interface Budget {
  freeBytes: number;
}

/** The messages of one request, read as they are asked for. Each counts against the budget until the next is asked for, or the inbox is released. */
export class Inbox {
  readonly #input: Readable;
  readonly #splitter: Splitter;
  readonly #budget: Budget;
  #messages: Buffer[] = [];
  #heldBytes = 0;
  #lastBytes = 0;
  #end: { readonly error?: Error } | undefined;
  #wake: (() => void) | undefined;

  constructor(input: Readable, splitter: Splitter, budget: Budget) {
    this.#input = input;
    this.#splitter = splitter;
    this.#budget = budget;
    const receive = (chunk?: Buffer): void => {
      if (this.#end !== undefined) return;
      try {
        this.#charge(chunk?.length ?? 0);
        if (chunk !== undefined && budget.freeBytes < 0) throw errors.tooManyRequests;
        if (this.#messages.length > 0) input.pause();
        this.#messages = this.#messages.concat(chunk === undefined ? splitter.end() : splitter.push(chunk));
        if (chunk === undefined) this.#end = {};
        this.#wake?.();
      } catch (error) {
        this.fail(error as Error);
      }
    };
    input.on("data", receive).on("end", receive);
  }

  /** Undefined after the last one. */
  async next(): Promise<Buffer | undefined> {
    this.#charge(-this.#lastBytes);
    this.#lastBytes = 0;
    while (this.#messages.length === 0) {
      if (this.#end?.error !== undefined) throw this.#end.error;
      if (this.#end !== undefined) return undefined;
      this.#input.resume();
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
    const received = this.#messages.shift() as Buffer;
    const message = this.#splitter.expand?.(received) ?? received;
    this.#lastBytes = message.length;
    this.#charge(message.length - received.length);
    if (message !== received && this.#budget.freeBytes < 0) throw errors.tooManyRequests;
    return message;
  }

  /** Drops what was not read yet, and makes `next` reject. */
  fail(error: Error): void {
    this.#end = { error };
    this.#messages = [];
    this.#wake?.();
  }

  release(): void {
    this.fail(errors.canceled);
    // Unread bytes would keep the stream open.
    this.#input.resume();
    this.#charge(-this.#heldBytes);
    this.#lastBytes = 0;
  }

  #charge(bytes: number): void {
    this.#heldBytes += bytes;
    this.#budget.freeBytes -= bytes;
  }
}
