import { type AuditRecord, type AuditStatus, parseAuditQuery, parseAuditRecord } from "@revoada/audit/internal";
import { type ClusterNode, type Duplex, InvalidValueError, isFabricError, type NodeId } from "@revoada/fabric";
import { NodeRestrictedError } from "@revoada/fabric/internal";
import { FieldReader, isRecord, messageOf, unlessAborted, whenAborted } from "@revoada/utils";
import { resolveNode } from "../control/operator-control.ts";
import { type AuditNode, auditProtocol, type AuditReport } from "./report.ts";

type Query = ReturnType<typeof parseAuditQuery>;

interface Answer {
  readonly records: readonly AuditRecord[];
  readonly status?: AuditStatus;
  readonly missing?: string;
}

const timeoutMs = 20_000;
const pageRecords = 100;
const maxMessageBytes = 2 ** 20;
const parallelNodes = 16;
const reasonLimits = { maxLength: 8192 };
const readOthers = "read the audit logs of other nodes";

export function* pagesOf<Item>(items: readonly Item[]): Generator<Item[]> {
  for (let start = 0; start < items.length; start += pageRecords) yield items.slice(start, start + pageRecords);
}

/** Merges the newest matches of the nodes' logs. Needs no quorum. */
export async function searchCluster(self: AuditNode, search: unknown): Promise<AuditReport> {
  if (!isRecord(search)) throw new InvalidValueError("search", search, "an object");
  const { nodes: names = [], ...rest } = search;
  const query = parseAuditQuery(rest);
  const waiting = chooseNodes(self, names).values();
  const nodes: AuditReport["nodes"][number][] = [];
  let merged: AuditReport["records"] = [];
  const work = async (): Promise<void> => {
    for (const node of waiting) {
      const { records, status, missing } = await answerInTime(self, (signal) =>
        node.id === self.transport.localId ? searchOwn(self, query, signal) : askPeer(self, node, query, signal),
      );
      nodes.push({ name: node.name, id: node.id, ...status, ...(missing === undefined ? {} : { missing }) });
      merged = [...merged, ...records.map((record) => ({ node: node.name, ...record }))]
        .sort((one, other) => compare(one.time, other.time) || compare(one.node, other.node))
        .slice(-query.limit);
    }
  };
  await Promise.all(Array.from({ length: parallelNodes }, work));
  return { records: merged, nodes: nodes.sort((one, other) => compare(one.name, other.name)) };
}

/** Answers another node's search. The caller's node records it, unless it is refused here. */
export async function answerPeer(self: AuditNode, stream: Duplex): Promise<void> {
  const { records, ...end } = await answerInTime(self, async (signal) => {
    const first = await stream.receive()[Symbol.asyncIterator]().next();
    if (mayReadOthers(self, stream.peer)) return searchOwn(self, parseAuditQuery(decode(first.value)), signal);
    const error = new NodeRestrictedError(readOthers);
    const caller = `node:${self.nodes.list().find(({ id }) => id === stream.peer)?.name ?? stream.peer}`;
    self.log?.auditor("control").record({ caller, verb: "audit.show", outcome: "denied", code: error.code });
    throw error;
  });
  for (const page of pagesOf(records)) await stream.send(encode({ records: page }));
  await stream.send(encode(end));
  await stream.close();
}

function mayReadOthers({ nodes }: AuditNode, id: NodeId): boolean {
  const member = nodes.formation().nodes.get(id);
  return member !== undefined && member.limitedTo === undefined;
}

function chooseNodes(self: AuditNode, names: unknown): readonly ClusterNode[] {
  if (!Array.isArray(names)) throw new InvalidValueError("search.nodes", names, "a list of names or ids");
  const members = self.nodes.list();
  const ids = members.map(({ id }) => id);
  const wanted = names.length === 0 ? ids : names.map((name) => resolveNode(name, ids, members));
  return members.filter(({ id }) => wanted.includes(id));
}

async function answerInTime(self: AuditNode, work: (signal: AbortSignal) => Promise<Answer>): Promise<Answer> {
  const over = new AbortController();
  const cancel = self.clock.schedule(timeoutMs, () => over.abort(new Error(`no answer within ${timeoutMs / 1000} s`)));
  const unsubscribe = whenAborted(self.signal, () => over.abort(self.signal.reason));
  try {
    return await unlessAborted(work(over.signal), over.signal);
  } catch (error) {
    const isStarting = isFabricError(error, "TRANSPORT_UNSUPPORTED");
    return { records: [], missing: isStarting ? "it is starting" : messageOf(error) };
  } finally {
    cancel();
    unsubscribe();
    over.abort();
  }
}

async function searchOwn({ log }: AuditNode, query: Query, signal: AbortSignal): Promise<Answer> {
  if (log === undefined) return { records: [], missing: "it keeps no audit log" };
  return { records: await log.search(query, { signal }), status: log.status() };
}

async function askPeer(self: AuditNode, node: ClusterNode, query: Query, signal: AbortSignal): Promise<Answer> {
  if (!node.isAlive) return { records: [], missing: "it is down or unreachable" };
  const stream = await self.transport.open(node.id, auditProtocol, { signal });
  whenAborted(signal, () => stream.abort());
  await stream.send(encode(query));
  const records: AuditRecord[] = [];
  for await (const message of stream.receive()) {
    const fields = new FieldReader(decode(message), "answer");
    const page = fields.take("records");
    if (fields.take("missing") !== undefined) return { records: [], missing: fields.string("missing", reasonLimits) };
    if (!Array.isArray(page)) return { records, status: fields.read("status", parseStatus) };
    if (records.length + page.length > query.limit) throw new Error(`it sent more than ${query.limit} records`);
    records.push(...page.flatMap((one) => parseAuditRecord(one) ?? []));
  }
  throw new Error("its answer broke off");
}

function parseStatus(value: unknown, path: string): AuditStatus {
  const fields = new FieldReader(value, path);
  const [anchor, error] = ["anchor", "error"].map((name) =>
    fields.optional(name, () => fields.string(name, reasonLimits)),
  );
  return { anchor, error, lost: fields.number("lost") };
}

function encode(value: object): Uint8Array {
  return Buffer.from(JSON.stringify(value));
}

function decode(message: unknown): unknown {
  if (!(message instanceof Uint8Array) || message.length > maxMessageBytes) throw new Error("a malformed message");
  return JSON.parse(Buffer.from(message).toString());
}

function compare(one: string, other: string): number {
  return Number(one > other) - Number(one < other);
}
