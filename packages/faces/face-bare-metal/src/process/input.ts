import type { AgentStream } from "@revoada/fabric";
import { ignore, whenAborted } from "@revoada/utils";
import type { FaceWorkerContext } from "@revoada/workload/internal/controller";

/** The standard input of a running program. */
export type ProgramInput = Omit<AgentStream, "receive">;

/** Attaches to a program until the input is disposed or the worker ends. It holds a file open, and Node exits if it collects an open file. */
export async function attachInput(context: FaceWorkerContext, program: string): Promise<ProgramInput> {
  const stream = await context.runtime.attach(context.uid, program, { stdin: true });
  const detach = async (): Promise<void> => stream[Symbol.asyncDispose]();
  const release = whenAborted(context.signal, () => void detach().catch(ignore("the worker has ended")));
  return {
    send: (frame) => stream.send(frame),
    [Symbol.asyncDispose]() {
      release();
      return detach();
    },
  };
}
