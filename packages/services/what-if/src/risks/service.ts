import { type ClusterRisks, type NodeService, risksKey, type ServiceHost, type ServiceInstance } from "@revoada/fabric";
import { auditFields, FieldReader, onAbort } from "@revoada/utils";
import { warnWhenOutgrown } from "./growth.ts";
import { reportMetrics } from "./metrics.ts";
import { NodeRisks } from "./node-risks.ts";
import { maxWaitMs, parseRequest, risksProtocol } from "./protocol.ts";

const defaultWaitMs = 10_000;

function idOf(parameters: unknown): string {
  const fields = new FieldReader(parameters, "risk");
  const id = fields.string("id", { maxLength: 512 });
  fields.finish();
  return id;
}

function servePeers({ transport, signal }: ServiceHost, node: NodeRisks): void {
  const withdraw = transport.handle(risksProtocol, {
    async onRequest(payload, { peer }) {
      const request = parseRequest(JSON.parse(Buffer.from(payload).toString()));
      return Buffer.from(JSON.stringify(await node.answer(request, peer)));
    },
  });
  onAbort(signal, withdraw);
}

function create(): ServiceInstance {
  const { promise: started, resolve } = Promise.withResolvers<NodeRisks>();
  const api: ClusterRisks = {
    report: async ({ waitMs = defaultWaitMs } = {}) =>
      (await started).report({ waitMs: Math.min(waitMs, maxWaitMs), afterLeave: false }),
  };
  const audit = { input: auditFields("id") };
  return {
    start(host) {
      const node = new NodeRisks(host);
      resolve(node);
      servePeers(host, node);
      reportMetrics(host, api);
      warnWhenOutgrown(host, api);
    },
    offers: [risksKey.offer(api)],
    methods: [
      // It is a part of `status`, `health` or `leave`, which have records of their own.
      {
        name: "risk.report",
        audit: { skips: () => true },
        answer: async (input) => (await started).report(parseRequest(input)),
      },
      { name: "risk.list", answer: async (_input, { signal }) => (await started).list(signal) },
      { name: "risk.accept", audit, answer: async (input, { signal }) => (await started).accept(idOf(input), signal) },
      {
        name: "risk.unaccept",
        audit,
        answer: async (input, { signal }) => (await started).unaccept(idOf(input), signal),
      },
    ],
  };
}

/** Keeps the answer to whether the cluster would survive the loss of any one machine, and offers it under `risksKey` of `@revoada/fabric`. */
export function risks(): NodeService {
  return { name: "risks", create };
}
