/** The service. Every node sends requests for the leader and answers questions; only the leader loads the checks. */
import {
  appsKey,
  type ClusterApps,
  InvalidValueError,
  type NodeId,
  type NodeService,
  type ServiceInstance,
  type ServiceMethod,
} from "@revoada/fabric";
import { NodeRestrictedError } from "@revoada/fabric/internal";
import { auditFields, dayMs, fieldOf, FieldReader, whenAborted } from "@revoada/utils";
import { type Errand, errandProtocol, parseErrand, type Result, Sender } from "./ask/sender.ts";
import { BlindSpells } from "./blind-spell.ts";
import { type AppsHost, isLimited, serviceName } from "./host.ts";
import { reportMetrics } from "./metrics.ts";
import { NodeApps } from "./node-apps.ts";
import { parseQuestion, reportProtocol, withWait } from "./protocol.ts";

/** What the way to another node and back may add to a request. */
const marginMs = 3_000;
const maxMuteMs = 3650 * dayMs;

const encode = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value));
const decode = (bytes: Uint8Array): unknown => JSON.parse(Buffer.from(bytes).toString());

function open(host: AppsHost, spells: BlindSpells): NodeApps {
  const { node, cluster, transport, signal } = host;
  const sender = new Sender();
  const dispatch = async (to: NodeId, errand: Errand): Promise<Result> => {
    if (to === node.id) return sender.send(parseErrand(errand), signal);
    const options = { timeoutMs: errand.timeoutMs + marginMs, signal };
    return decode(await transport.request(to, errandProtocol, encode(errand), options)) as Result;
  };
  const apps = new NodeApps(host, { spells, dispatch });
  const withdrawErrands = transport.handle(errandProtocol, {
    async onRequest(payload, { peer }) {
      if (isLimited(host, peer)) throw new NodeRestrictedError("have requests sent to apps");
      return encode(await sender.send(parseErrand(decode(payload)), signal));
    },
  });
  const withdrawReports = transport.handle(reportProtocol, {
    onRequest: async (payload, { peer }) => encode({ apps: await apps.answer(parseQuestion(decode(payload)), peer) }),
  });
  for (const withdraw of [withdrawErrands, withdrawReports]) whenAborted(signal, withdraw);
  cluster.gossip().set(serviceName, "1");
  reportMetrics(host, () => apps.checked);
  return apps;
}

function muteMethod(verb: "mute" | "unmute", started: Promise<NodeApps>): ServiceMethod<AppsHost> {
  return {
    name: `apps.${verb}`,
    audit: { input: auditFields("name") },
    async answer(parameters, { host, signal }) {
      const fields = new FieldReader(parameters, "apps");
      const name = fields.string("name", { maxLength: 512 });
      const forMs = verb === "mute" ? fields.optional("forMs", () => fields.number("forMs")) : undefined;
      fields.finish();
      if (forMs !== undefined && (forMs <= 0 || forMs > maxMuteMs))
        throw new InvalidValueError("apps.forMs", forMs, "more than zero, and at most ten years");
      const untilMs = forMs && Math.round(host.clock.wallMs() + forMs);
      return (await started).setMute(name, verb === "mute" ? { untilMs } : undefined, signal);
    },
  };
}

function create(): ServiceInstance<AppsHost> {
  const { promise: started, resolve } = Promise.withResolvers<NodeApps>();
  const api: ClusterApps = { report: async (question = {}) => (await started).report(withWait(question)) };
  let spells: BlindSpells | undefined;
  return {
    start(given) {
      const end = new AbortController();
      const host = { ...given, logger: given.logger.child({ layer: serviceName }), signal: end.signal };
      spells = new BlindSpells(host);
      resolve(open(host, spells));
      return { [Symbol.asyncDispose]: async () => end.abort() };
    },
    beforeStop: async (reason) => (reason === "stopped" ? spells?.mark() : undefined),
    offers: [appsKey.offer(api)],
    methods: [
      // It is a part of `health` and of restores, which have records of their own.
      {
        name: "apps.report",
        audit: { skips: (parameters) => fieldOf(parameters, "details") !== true },
        answer: async (parameters) => (await started).report(parseQuestion(parameters)),
      },
      muteMethod("mute", started),
      muteMethod("unmute", started),
    ],
  };
}

/** Asks each app as a visitor would, and offers the results under `appsKey` of `@revoada/fabric`. Give it to every node. */
export function appChecks(): NodeService {
  return { name: serviceName, create };
}
