import type { IDuplexStream, IWatchRequest, IWatchResponse } from "etcd3";
import { vi } from "vitest";
import { callTimeoutMs, post, toGrpc, type Message } from "./wire.ts";

/** The watches of one gRPC stream. It forgets how events were batched, which depends on timing. */
export class Watches implements Disposable {
  readonly open = new Set<string>();
  readonly #stream: IDuplexStream<IWatchRequest, IWatchResponse>;
  readonly #replies: IWatchResponse[] = [];
  /** Watches that the server has ended. Whether it still confirms their cancellation does not matter. */
  readonly #compacted = new Set<string>();
  #received: Record<string, object[]> = {};
  #progress = { revision: 0, received: this.#received };
  #failure: Error | undefined;
  fragments = 0;

  constructor(stream: IDuplexStream<IWatchRequest, IWatchResponse>) {
    this.#stream = stream;
    stream.on("data", (response) => this.#receive(response)).on("error", (error) => (this.#failure = error));
  }

  /** Creates or cancels a watch, and returns the reply. */
  async ask(request: Message): Promise<Message> {
    this.#stream.write(toGrpc(request));
    return { ...(await this.#until("the reply to a watch request", () => this.#replies.shift())) };
  }

  /** What each watch received between the last call and the first report of progress up to `revision`. */
  async drain(revision: number): Promise<Message> {
    await this.#until(`progress up to ${revision}`, () => {
      if (this.#progress.revision >= revision) return true;
      // etcd drops the request while a watch is catching up.
      this.#stream.write({ progress_request: {} });
      return undefined;
    });
    const { received } = this.#progress;
    this.#received = {};
    return received;
  }

  async #until<Result>(what: string, attempt: () => Result | undefined): Promise<Result> {
    const look = (): Result | undefined => {
      if (this.#failure !== undefined) throw this.#failure;
      return attempt();
    };
    return vi.waitUntil(look, { timeout: callTimeoutMs, interval: 10 }).catch((cause: unknown) => {
      throw new Error(`${what} did not come`, { cause });
    }) as Promise<Result>;
  }

  #receive(response: IWatchResponse): void {
    const { watch_id: id, created, canceled, compact_revision, events, header } = response;
    if (response.fragment) this.fragments += 1;
    if (canceled) this.open.delete(id);
    else if (created) this.open.add(id);
    if (created) this.#compacted.delete(id);
    if (compact_revision !== "0") {
      this.#note(id, [{ created, canceled, compact_revision }]);
      this.#compacted.add(id);
      // Until then, etcd reports no progress on this stream.
      this.#stream.write({ cancel_request: { watch_id: id } });
    } else if (created || canceled) {
      if (!this.#compacted.has(id)) this.#replies.push(response);
    } else if (events.length > 0) this.#note(id, events);
    else if (id === "-1" && Number(header.revision) > this.#progress.revision)
      this.#progress = { revision: Number(header.revision), received: this.#received };
  }

  /** Copies, so that an event which was overtaken by progress is missing from {@link Watches.drain}. */
  #note(id: string, items: readonly object[]): void {
    this.#received = { ...this.#received, [id]: [...(this.#received[id] ?? []), ...items] };
  }

  [Symbol.dispose](): void {
    this.#stream.cancel();
  }
}

async function* linesOf({ body }: Response): AsyncGenerator<string> {
  let rest = "";
  for await (const text of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    const lines = (rest + text).split("\n");
    rest = lines.pop() ?? "";
    yield* lines;
  }
}

/** What a watch through the gateway receives until it is canceled or has an event of `lastRevision`. */
export async function watchGateway(endpoint: string, request: Message, lastRevision: number): Promise<Message> {
  const response = await post(endpoint, "watch", request);
  const received: object[] = [];
  for await (const line of linesOf(response)) {
    const { header: _, events, ...rest } = (JSON.parse(line) as { result: Partial<IWatchResponse> }).result;
    received.push(...(events ?? [rest]));
    if (rest.canceled === true || Number(events?.at(-1)?.kv.mod_revision) >= lastRevision) break;
  }
  return { status: response.status, received };
}
