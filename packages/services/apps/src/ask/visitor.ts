/** Visits a URL from the machines of the cluster. */
import { isIP } from "node:net";
import type { ClusterNode } from "@revoada/fabric";
import { isLimited } from "@revoada/service-kit/internal";
import { hostOf, ignore, isRecord } from "@revoada/utils";
import { type AppsHost, serviceName } from "../host.ts";
import type { Url } from "../survey/urls.ts";
import type { Reply, Request } from "../visit/request.ts";
import { explainMs, type Outcome, visit } from "../visit/visit.ts";
import type { Addresses } from "./addresses.ts";
import type { EntranceLog } from "./entrance-log.ts";
import type { Entrance } from "./entrances.ts";
import type { Errand, Result } from "./sender.ts";
import type { Sample } from "./url-log.ts";

const maxAddresses = 3;
/** For this long, other URLs take over the finding that their address is silent. Each would wait for its timeouts otherwise. */
const sharedMs = 8_000;
/** How long a public address is asked only from inside, after the nodes have failed to reach it from outside. */
const insideOnlyMs = 300_000;
/** A cloud has its metadata there. */
const linkLocal = /^(169\.254\.|fe[89ab].:)/i;

/** Has a node send a request. Rejects if the node does not answer. */
export type Dispatch = (node: ClusterNode, errand: Errand) => Promise<Result>;

const hasAddress = ({ addresses }: ClusterNode, address: string): boolean =>
  addresses.some((one) => hostOf(one) === address);
const isUnconnected = (outcome: Outcome): boolean =>
  outcome.type === "fails" && (outcome.failure === "unreachable" || outcome.failure === "refused");

const isConnected = ({ reply }: Result): boolean =>
  isRecord(reply) && ("status" in reply || !["unreachable", "refused"].includes(reply.failure));

/** A worker's reply goes into messages, so only its numbers and known words pass. */
function podReplyOf(reply: unknown): Reply | undefined {
  if (!isRecord(reply)) return undefined;
  const { status, digest, failure } = reply;
  if (typeof status === "number") return { status, digest: typeof digest === "string" ? digest : undefined };
  const known = (["refused", "unreachable", "closed", "timeout"] as const).find((one) => one === failure);
  return known && { failure: known };
}

/** The result of a URL, from those of its public addresses. */
function joined(samples: readonly [Sample, ...Sample[]]): Sample {
  const answered = samples.find(({ outcome }) => outcome.type === "answers");
  if (answered === undefined) return samples.find(({ outcome }) => !isUnconnected(outcome)) ?? samples[0];
  const notes = samples.flatMap((sample) => sample.notes);
  for (const { address, outcome } of samples) {
    if (outcome.type !== "fails") continue;
    const message = `some visitors fail, at ${address}: ${outcome.fault.message}`;
    return { ...answered, notes, partial: { ...outcome.fault, message, cause: `address/${address}` } };
  }
  return { ...(samples.find(({ outcome }) => outcome.type === "unknown") ?? answered), notes };
}

export class Visitor {
  readonly #host: Pick<AppsHost, "node" | "nodes" | "clock" | "logger">;
  readonly #dispatch: Dispatch;
  /** By address and scheme. */
  readonly #silences = new Map<string, { readonly url: string; readonly sample: Sample; readonly untilMs: number }>();
  readonly #log: EntranceLog;
  /** For each public address that the askers have never reached from outside: when they try again. */
  readonly #insideUntilMs = new Map<string, number>();
  #turn = 0;

  constructor(host: Pick<AppsHost, "node" | "nodes" | "clock" | "logger">, dispatch: Dispatch, log: EntranceLog) {
    this.#host = host;
    this.#dispatch = dispatch;
    this.#log = log;
  }

  /** Never rejects. */
  async visit(url: Url, known: Addresses): Promise<Sample> {
    const { clock } = this.#host;
    const startMs = clock.monotonicMs();
    for (const [key, { untilMs }] of this.#silences) if (untilMs <= startMs) this.#silences.delete(key);
    const key = `${url.addresses.join()} ${url.target.isTls}`;
    const silence = this.#silences.get(key);
    if (silence !== undefined && silence.url !== url.key) return silence.sample;
    const sample = await this.#visitAny(url, known).catch((error: unknown): Sample => {
      this.#host.logger.warn("cannot ask an app", { url: url.url, error });
      return { address: "", notes: [], outcome: { type: "unknown", why: "the request could not be made" } };
    });
    const { outcome } = sample;
    const isSlow = outcome.type === "fails" && (outcome.failure === "unreachable" || outcome.failure === "timeout");
    if (isSlow && outcome.fault.cause !== undefined)
      this.#silences.set(key, { url: url.key, sample, untilMs: clock.monotonicMs() + sharedMs });
    else if (outcome.type === "answers") this.#silences.delete(key);
    return sample;
  }

  async #visitAny(url: Url, known: Addresses): Promise<Sample> {
    const members = this.#host.nodes.list();
    const isOwn = (address: string): boolean =>
      isIP(address) !== 0 &&
      !linkLocal.test(address) &&
      (known.pool.includes(address) || known.entrances.has(address) || members.some((one) => hasAddress(one, address)));
    const isLive = (address: string): number =>
      Number(
        known.entrances.get(address)?.loss === undefined &&
          !members.some((one) => !one.isAlive && hasAddress(one, address)),
      );
    const addresses = url.addresses.filter(isOwn).toSorted((one, other) => isLive(other) - isLive(one));
    const [first, ...others] = addresses.slice(0, maxAddresses);
    if (first === undefined) {
      const [address = ""] = url.addresses;
      return { address, notes: [], outcome: { type: "unknown", why: `${address} is not an address of the cluster` } };
    }
    // Each public address has a DNS record, and so a share of the visitors.
    if (known.entrances.has(first))
      return joined(
        await Promise.all([
          this.#visitAt(first, url, known),
          ...others.filter(isLive).map((one) => this.#visitAt(one, url, known)),
        ]),
      );
    const sample = await this.#visitAt(first, url, known);
    if (!isUnconnected(sample.outcome)) return sample;
    // Without a floating address each master has its own, and one may be starting.
    const rest = await Promise.all(others.map((address) => this.#visitAt(address, url, known)));
    const answered = rest.find(({ outcome }) => !isUnconnected(outcome));
    return answered === undefined
      ? sample
      : { ...answered, notes: [...answered.notes, `${first} accepts no connection`] };
  }

  async #visitAt(address: string, url: Url, { pool, used, filtered, entrances }: Addresses): Promise<Sample> {
    if (pool.includes(address) && !used.has(address)) {
      const fault = {
        link: "address",
        message: `no Service has the address ${address} any more`,
        cause: `address/${address}`,
      } as const;
      return { address, notes: [], outcome: { type: "fails", fault } };
    }
    const entrance = entrances.get(address);
    const askers = this.#askersOf(address, entrance?.nodes ?? [used.get(address)?.holder]);
    let isFromOutside = false;
    const askProxy = async (request: Request): Promise<Reply | undefined> => {
      const result = await (entrance ? this.#askEntrance(entrance, askers, request) : this.#askProxy(askers, request));
      isFromOutside ||= result?.isFromOutside === true;
      return result?.reply;
    };
    const askProgram = (): Promise<Reply | undefined> => this.#askProgram(url);
    const outcome = await visit({ ...url.target, address }, { askProxy, askProgram, nowMs: this.#host.clock.wallMs() });
    if (outcome.type === "answers" && outcome.answer.status === 404 && url.hasOwnPath)
      return {
        address,
        notes: [],
        outcome: { type: "unknown", why: `it has no page ${url.target.path}, which its annotation names` },
      };
    if (outcome.type === "fails" && outcome.failure === "unreachable" && filtered.has(address))
      return {
        address,
        notes: [],
        outcome: { type: "unknown", why: "loadBalancerSourceRanges may keep the nodes out" },
      };
    if (isFromOutside) return { address, outcome, notes: [] };
    // The node has translated the address itself. After a new router, that works while no visitor gets through.
    if (outcome.type === "answers" && used.has(address) && used.get(address)?.holder === undefined)
      return { address, notes: [], outcome: { type: "unknown", why: `no machine holds ${address}` } };
    const doubt = entrance && outcome.type === "answers" ? this.#doubtOf(address, entrance, askers) : undefined;
    return { address, outcome: doubt ?? outcome, notes: [`the way to ${address} from other machines`] };
  }

  /** What speaks against an answer that a public address has given only from inside. */
  #doubtOf(
    address: string,
    { nodes, isBehindNat, cut }: Entrance,
    askers: readonly ClusterNode[],
  ): Outcome | undefined {
    if (cut !== undefined) return { type: "fails", fault: cut };
    // Many providers and routers do not lead a packet from behind their NAT back in.
    const isUnreachedNat = isBehindNat && this.#log.recordOf(address).reachers.length === 0;
    const mayLackHairpin = isUnreachedNat || askers.every(({ name }) => nodes.includes(name));
    if (mayLackHairpin || !this.#insideUntilMs.has(address)) return undefined;
    return {
      type: "unknown",
      why: `the other nodes get no connection to ${address}. A firewall may keep visitors out too`,
    };
  }

  /** Takes a visitor's way. If that has never worked for these nodes, their failure proves nothing, and they ask through their own rules. */
  async #askEntrance(
    { nodes }: Entrance,
    askers: readonly ClusterNode[],
    request: Request,
  ): Promise<Result | undefined> {
    const { address, port } = request;
    const { clock } = this.#host;
    const { reachers, closedPorts } = this.#log.recordOf(address);
    if (closedPorts.includes(port) || askers.some(({ name }) => reachers.includes(name))) {
      const result = await this.#askProxy(askers, { ...request, isVisitor: true });
      if (result !== undefined && !isConnected(result)) this.#log.noteClosed(address, port);
      return result;
    }
    const isDue = (this.#insideUntilMs.get(address) ?? 0) <= clock.monotonicMs();
    const outside = isDue
      ? await this.#askProxy(askers, { ...request, isVisitor: true, timeoutMs: explainMs })
      : undefined;
    if (outside !== undefined && isConnected(outside)) return outside;
    // A node outside the pod network has no such rules, so the machine itself is the last to try.
    const own = this.#ableNodes().filter(({ name }) => nodes.includes(name));
    const inside = await this.#askProxy([...new Set([...askers, ...own])], request);
    if (isDue && outside !== undefined && inside !== undefined && isConnected(inside))
      this.#insideUntilMs.set(address, clock.monotonicMs() + insideOnlyMs);
    return inside;
  }

  /** A worker's word would decide nothing. */
  #ableNodes(): readonly ClusterNode[] {
    const { node, nodes } = this.#host;
    return nodes
      .list()
      .filter(
        ({ id, isAlive, facts }) => id === node.id || (isAlive && facts.has(serviceName) && !isLimited(this.#host, id)),
      );
  }

  /** First those that have reached a public address before, then this node, unless it has the address. */
  #askersOf(address: string, holders: readonly (string | undefined)[]): readonly ClusterNode[] {
    const { node } = this.#host;
    const able = this.#ableNodes();
    const others = able.filter((one) => !holders.includes(one.name) && !hasAddress(one, address));
    const { reachers } = this.#log.recordOf(address);
    const rank = ({ id, name }: ClusterNode): number => 2 * Number(reachers.includes(name)) + Number(id === node.id);
    return (others.length > 0 ? others : able).toSorted((one, other) => rank(other) - rank(one)).slice(0, 2);
  }

  /** The fault may be the asking machine's, so a second one tries if there is no connection. */
  async #askProxy(askers: readonly ClusterNode[], request: Omit<Errand, "to">): Promise<Result | undefined> {
    let first: Result | undefined;
    for (const node of askers) {
      const errand = { ...request, to: "proxy", ...(first !== undefined && { timeoutMs: explainMs }) } as const;
      const result = await this.#dispatch(node, errand).catch(ignore("the node is down, and another one asks"));
      if (result === undefined || !isRecord(result.reply)) continue;
      if (request.isVisitor === true && result.isFromOutside === true && isConnected(result))
        this.#noteReached(request, node);
      // A node that translates the address itself does not test it.
      if (isConnected(result) && (first?.isFromOutside !== true || result.isFromOutside === true)) return result;
      first ??= result;
    }
    return first;
  }

  #noteReached({ address, port }: Request, { name }: ClusterNode): void {
    this.#log.noteReached(address, port, name);
    this.#insideUntilMs.delete(address);
  }

  /** From the pod's own node, which no NetworkPolicy keeps out. */
  async #askProgram({ backend: { endpoints }, target: { host, path } }: Url): Promise<Reply | undefined> {
    this.#turn += 1;
    const endpoint = endpoints[this.#turn % endpoints.length];
    const node = this.#host.nodes.list().find(({ name }) => name === endpoint?.node);
    if (endpoint === undefined || node === undefined) return undefined;
    const errand = {
      to: "pod",
      address: endpoint.address,
      port: endpoint.port,
      isTls: false,
      host,
      path,
      timeoutMs: explainMs,
    } as const;
    return podReplyOf((await this.#dispatch(node, errand).catch(ignore("the node is down")))?.reply);
  }
}
