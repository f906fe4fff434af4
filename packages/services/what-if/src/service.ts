import type { NodeService } from "@revoada/fabric";
import { defineService, validate } from "@revoada/service-kit";
import { Mutex } from "@revoada/utils";
import { type Question, whatIfKey } from "./key.ts";
import { predictLoss } from "./methods.ts";
import type { Prediction } from "./prediction.ts";
import { questionSchema } from "./question.ts";
import { ownWeakness, voteCall } from "./voters.ts";

/** The service behind `revoada what-if` and {@link whatIfKey}. Give it to all nodes. It does nothing until it is asked. */
export function whatIf(): NodeService {
  return defineService("what-if", (started) => {
    // Each answer takes a thread and a copy of the state.
    const mutex = new Mutex();
    const answer = async (question: Question, signal: AbortSignal | undefined): Promise<readonly Prediction[]> => {
      const host = await started;
      const { ask } = await import("./ask.ts");
      return mutex.run(() => ask(host, question, AbortSignal.any([host.signal, signal ?? host.signal])));
    };
    return {
      calls: [voteCall.handle((_input, { host }) => ownWeakness(host.cluster))],
      offers: [
        whatIfKey.offer({
          ask: async (question, options) =>
            answer(await validate(questionSchema, question ?? {}, "what-if"), options?.signal),
        }),
      ],
      methods: [predictLoss.handle((question, { signal }) => answer(question, signal))],
    };
  });
}
