import type { NodeService, ServiceHost, ServiceInstance } from "@revoada/fabric";
import { Mutex, whenAborted } from "@revoada/utils";
import { whatIfKey } from "./key.ts";
import type { Prediction } from "./prediction.ts";
import { ownWeakness, voteProtocol } from "./voters.ts";

function create(): ServiceInstance {
  const started = Promise.withResolvers<ServiceHost>();
  // Each answer takes a thread and a copy of the state.
  const mutex = new Mutex();
  const answer = async (question: unknown, signal: AbortSignal | undefined): Promise<readonly Prediction[]> => {
    const host = await started.promise;
    const { ask } = await import("./ask.ts");
    return mutex.run(() => ask(host, question, AbortSignal.any([host.signal, signal ?? host.signal])));
  };
  return {
    start(host) {
      const withdraw = host.transport.handle(voteProtocol, {
        onRequest: async () => Buffer.from(ownWeakness(host.cluster)),
      });
      whenAborted(host.signal, withdraw);
      started.resolve(host);
    },
    offers: [whatIfKey.offer({ ask: (question, options) => answer(question, options?.signal) })],
    methods: [{ name: "what-if", answer: (question, { signal }) => answer(question, signal) }],
  };
}

/** The service behind `revoada what-if` and {@link whatIfKey}. Give it to all nodes. It does nothing until it is asked. */
export function whatIf(): NodeService {
  return { name: "what-if", create };
}
