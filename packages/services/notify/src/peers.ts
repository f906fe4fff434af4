/** Asks other nodes for their problems, and for what they know of a lost quorum. */
import { type ClusterNode, healthChecksKey, InvalidValueError, type ServiceProblem } from "@revoada/fabric";
import { FieldReader, ignore } from "@revoada/utils";
import { maxLineLength } from "./core/message.ts";
import { oneLine } from "./core/text.ts";
import { hasQuorum, type NotifyHost, peerProtocol } from "./host.ts";

const timeoutMs = 3_000;
const concurrency = 32;
const maxItems = 32;
const maxSubjectLength = 40;

/** A time without a quorum that is being reported. */
export interface Outage {
  readonly id: string;
  /** The id of the node that noticed it. */
  readonly node: string;
  /** Tells it from an earlier outage, which a node that was down may still remember. */
  readonly term: number;
  readonly lostMs: number;
  /** The ids of the targets that have its message. */
  readonly delivered: readonly string[];
}

export interface NodeReport {
  readonly problems: readonly Pick<ServiceProblem, "subject" | "message">[];
  readonly hasQuorum: boolean;
  readonly outage?: Outage | undefined;
}

export function listOf<Item>(parse: (value: unknown, path: string) => Item): (value: unknown, path: string) => Item[] {
  return (value, path) => {
    if (!Array.isArray(value) || value.length > maxItems) throw new InvalidValueError(path, value, "a short list");
    return value.map((item) => parse(item, path));
  };
}

export function parseId(value: unknown, path: string): string {
  if (typeof value === "string" && /^[\da-f]{16}$/.test(value)) return value;
  throw new InvalidValueError(path, value, "16 hex digits");
}

export function parseOutage(value: unknown, path: string): Outage {
  const fields = new FieldReader(value, path);
  return {
    id: fields.read("id", parseId),
    node: fields.string("node", { maxLength: 64 }),
    term: fields.number("term"),
    lostMs: fields.number("lostMs"),
    delivered: fields.read("delivered", listOf(parseId)),
  };
}

function parseProblem(value: unknown, path: string): NodeReport["problems"][number] {
  const fields = new FieldReader(value, path);
  return {
    subject: fields.string("subject", { maxLength: maxSubjectLength }),
    message: fields.string("message", { maxLength: maxLineLength }),
  };
}

function parseReport(bytes: Uint8Array): NodeReport {
  const fields = new FieldReader(JSON.parse(Buffer.from(bytes).toString()), "report");
  return {
    problems: fields.read("problems", listOf(parseProblem)),
    hasQuorum: fields.boolean("hasQuorum"),
    outage: fields.optional("outage", parseOutage),
  };
}

export function ownReport(host: NotifyHost, outage?: Outage): NodeReport {
  const found = host.service(healthChecksKey)?.problems() ?? [];
  // The first of each subject come first, so that many of one hide no other.
  const problems = [...Map.groupBy(found, ({ subject }) => subject).values()]
    .flatMap((all) => [...all.entries()])
    .toSorted(([one], [other]) => one - other)
    .slice(0, maxItems)
    .map(([, { subject, message }]) => ({
      subject: oneLine(subject, maxSubjectLength) || "-",
      message: oneLine(message, maxLineLength) || "-",
    }));
  return { problems, hasQuorum: hasQuorum(host), outage };
}

/** Leaves out the nodes that do not answer. */
export async function askNodes(
  host: NotifyHost,
  nodes: readonly ClusterNode[],
): Promise<readonly (NodeReport & { readonly node: ClusterNode })[]> {
  const { transport, signal } = host;
  const ask = async (node: ClusterNode): Promise<NodeReport & { readonly node: ClusterNode }> => {
    if (node.id === host.node.id) return { ...ownReport(host), node };
    return {
      ...parseReport(await transport.request(node.id, peerProtocol, Uint8Array.of(), { timeoutMs, signal })),
      node,
    };
  };
  const reports = [];
  for (let first = 0; first < nodes.length; first += concurrency) {
    const batch = nodes.slice(first, first + concurrency);
    reports.push(
      ...(await Promise.all(
        batch.map((node) => ask(node).catch(ignore("the node is down, or runs an earlier release"))),
      )),
    );
  }
  return reports.filter((report) => report !== undefined);
}
