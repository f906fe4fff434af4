import { hash } from "node:crypto";
import type { Etcd3 } from "etcd3";
import { expect } from "vitest";
import type { Server } from "./servers.ts";
import { Watches, watchGateway } from "./watches.ts";
import { callGateway, callGrpc, Choice, connect, mapFields, type Message } from "./wire.ts";

export type Protocol = "gRPC" | "JSON";

/** The whole key space. */
export const everything = { key: Buffer.of(0), range_end: Buffer.of(0) };
/** A revision that neither server reaches. */
export const futureRevision = 2 ** 40;
const marker = Buffer.from("marker");

const isRevision = (field: string): boolean => field === "rev" || field.endsWith("revision");
const revisionOf = ({ header }: Message): number => Number((header as Message | undefined)?.["revision"] ?? 0);

/** Keeps the report of a difference short. */
function readable(value: unknown): unknown {
  if (value instanceof Choice) return value.name;
  const text = Buffer.isBuffer(value) ? value.toString("latin1") : value;
  return typeof text === "string" && text.length > 300 ? `${text.length} bytes, ${hash("sha1", text)}` : text;
}

/** One server. To its callers, revision n is the nth write since it was opened. */
class Side implements Disposable {
  readonly endpoint: string;
  client: Etcd3;
  watches: Watches;
  /** The server's own number of each write. */
  readonly revisions = [0];
  readonly #server: Server;

  private constructor(server: Server, client: Etcd3, watches: Watches) {
    this.#server = server;
    this.endpoint = server.endpoint;
    this.client = client;
    this.watches = watches;
  }

  /** Removes all keys and leases. */
  static async open(server: Server): Promise<Side> {
    const client = connect(server.endpoint);
    await client.kv.deleteRange(everything);
    for (const lease of (await client.leaseClient.leaseLeases()).leases)
      await callGrpc(client, "lease/revoke", { ...lease });
    return new Side(server, client, new Watches(await client.watchClient.watch()));
  }

  async restart(): Promise<void> {
    this[Symbol.dispose]();
    await this.#server.restart();
    this.client = connect(this.endpoint);
    this.watches = new Watches(await this.client.watchClient.watch());
  }

  [Symbol.dispose](): void {
    this.watches[Symbol.dispose]();
    this.client.close();
  }

  get lastRevision(): number {
    return this.revisions.at(-1) ?? 0;
  }

  translate(request: Message): Message {
    return mapFields(request, (value, field) => (isRevision(field) ? (this.revisions[Number(value)] ?? value) : value));
  }

  call(protocol: Protocol, path: string, request: Message): Promise<Message> {
    const own = this.translate(request);
    return protocol === "gRPC" ? callGrpc(this.client, path, own) : callGateway(this.endpoint, path, own);
  }

  /** Removes what two etcds would not agree on either: ids of members, elapsed time, and the order of sets. */
  normalize(answer: Message): Message {
    const plain = mapFields(answer, (value, field) => {
      if (typeof value !== "string" || value === "0") return readable(value);
      if (["cluster_id", "member_id", "raft_term"].includes(field)) return "set";
      if (field === "TTL" && Number(answer["grantedTTL"]) > 0) return Math.round(Number(value) / 1000);
      return isRevision(field) ? this.revisions.indexOf(Number(value)) : readable(value);
    });
    for (const set of [plain["keys"], plain["leases"]])
      if (Array.isArray(set)) set.sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
    return plain;
  }
}

/** Sends each request to etcd and to the face, and expects the same answer up to revision numbers. */
export class Twins implements Disposable {
  /** How many answers of etcd were errors, and how many were not. */
  readonly totals = { errors: 0, answers: 0 };
  readonly #sides: readonly [etcd: Side, face: Side];
  readonly #protocol: Protocol;
  readonly #cleanup: DisposableStack;
  #compacted = 1;

  private constructor(sides: readonly [Side, Side], protocol: Protocol, cleanup: DisposableStack) {
    this.#sides = sides;
    this.#protocol = protocol;
    this.#cleanup = cleanup;
  }

  static async open(etcd: Server, face: Server, protocol: Protocol): Promise<Twins> {
    const cleanup = new DisposableStack();
    const twins = new Twins(
      [cleanup.use(await Side.open(etcd)), cleanup.use(await Side.open(face))],
      protocol,
      cleanup,
    );
    await twins.call("kv/put", { key: marker });
    await twins.call("kv/compaction", { revision: 1, physical: true });
    // etcd reports no progress on a stream without a watch.
    await twins.watch({ ...everything, prev_kv: true });
    return twins;
  }

  get revision(): number {
    return this.#sides[0].revisions.length - 1;
  }

  /** The ids of the watches that {@link Twins.cancel} takes. */
  get watchIds(): readonly string[] {
    return [...this.#sides[0].watches.open].slice(1);
  }

  /** How many incomplete watch responses etcd and the face have sent. */
  get fragments(): readonly number[] {
    return this.#sides.map(({ watches }) => watches.fragments);
  }

  /** Calls the method behind a path of the gateway, and returns etcd's answer. */
  call(path: string, request: Message): Promise<Message> {
    return this.#both(path, request, (side) => side.call(this.#protocol, path, request));
  }

  /** Lets the face choose the id of a lease, and asks etcd for the same. */
  async grant(ttlSeconds: number): Promise<string> {
    const [, face] = this.#sides;
    const granted = await face.call(this.#protocol, "lease/grant", { TTL: ttlSeconds });
    const request = { TTL: ttlSeconds, ID: String(granted["ID"]) };
    await this.#both("lease/grant", request, async (side) =>
      side === face ? granted : side.call(this.#protocol, "lease/grant", request),
    );
    return request.ID;
  }

  async watch(create_request: Message): Promise<void> {
    await this.#both("watch", create_request, (side) => side.watches.ask(side.translate({ create_request })));
    await this.drain();
  }

  async cancel(watch_id: string): Promise<void> {
    await this.drain();
    await this.#both("cancel", { watch_id }, (side) => side.watches.ask({ cancel_request: { watch_id } }));
  }

  /** Kills and starts both servers, which ends the watches. Then compares all history that was not compacted. */
  async restart(): Promise<void> {
    await this.drain();
    await Promise.all(this.#sides.map((side) => side.restart()));
    // This read waits for a follower's replica. A watch does not, and would get history whose compaction the replica has yet to replay.
    await this.call("kv/range", { ...everything, revision: this.#compacted });
    await this.watch({ ...everything, prev_kv: true, start_revision: this.#compacted });
    await this.call("lease/leases", {});
  }

  async compact(revision: number): Promise<void> {
    // etcd reads previous values while it sends events.
    await this.drain();
    const answer = await this.call("kv/compaction", { revision, physical: true });
    if (!("error" in answer)) this.#compacted = revision;
  }

  /** Compares the events of all watches so far. */
  async drain(): Promise<void> {
    // A new revision tells the next report of progress from earlier ones.
    await this.call("kv/put", { key: marker });
    await this.#both("events", {}, (side) => side.watches.drain(side.lastRevision));
  }

  /** Compares the past events of all keys, as the gateway streams them. */
  async replay(options: Message): Promise<void> {
    await this.call("kv/put", { key: marker });
    const request = { create_request: { ...everything, ...options } };
    await this.#both("replay", request, (side) =>
      watchGateway(side.endpoint, side.translate(request), side.lastRevision),
    );
  }

  async #both(what: string, request: Message, ask: (side: Side) => Promise<Message>): Promise<Message> {
    const [etcd, face] = this.#sides;
    const [theirs, ours] = await Promise.all([ask(etcd), ask(face)]);
    const label = `at revision ${this.revision}, ${what} ${JSON.stringify(mapFields(request, readable)).slice(0, 2000)}`;
    if (revisionOf(theirs) > etcd.lastRevision) {
      etcd.revisions.push(revisionOf(theirs));
      face.revisions.push(revisionOf(ours));
    }
    const expected = etcd.normalize(theirs);
    expect(face.normalize(ours), label).toEqual(expected);
    this.totals["error" in theirs && theirs["error"] !== "" ? "errors" : "answers"] += 1;
    return expected;
  }

  [Symbol.dispose](): void {
    this.#cleanup.dispose();
  }
}
