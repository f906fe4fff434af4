const batchMs = 20;

/** Sends a face's audit entries to the node as one text per batch, which costs far less than a message for each. */
export class RemoteAudit {
  readonly #send: (lines: string) => void;
  #entries: string[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor(send: (lines: string) => void) {
    this.#send = send;
  }

  append(entry: string): void {
    this.#entries.push(entry);
    this.#timer ??= setTimeout(() => this.flush(), batchMs);
  }

  flush(): void {
    clearTimeout(this.#timer);
    if (this.#entries.length > 0) this.#send(this.#entries.join("\n"));
    [this.#entries, this.#timer] = [[], undefined];
  }
}
