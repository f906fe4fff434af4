import { parentPort } from "node:worker_threads";
import { defaultFormats } from "@revoada/format";
import { readBody, type BodyInput, type EncodedResource } from "./read-body.ts";
import { failureOf, type Failure } from "./wire/failure.ts";

/** The thread's response. Unexpected errors terminate the thread. */
export type ReadingAnswer = { readonly resources: readonly EncodedResource[] } | { readonly failure: Failure };

function answer(input: BodyInput): ReadingAnswer {
  try {
    const resources = readBody(defaultFormats(), input);
    // Copied, because cloning a view would send its whole buffer.
    return {
      resources: resources.map(({ ref, key, value }) => ({
        ref,
        key: new Uint8Array(key),
        value: new Uint8Array(value),
      })),
    };
  } catch (error) {
    const failure = failureOf(error);
    if (failure === undefined) throw error;
    return { failure };
  }
}

parentPort?.on("message", (input: BodyInput) => parentPort?.postMessage(answer(input), []));
