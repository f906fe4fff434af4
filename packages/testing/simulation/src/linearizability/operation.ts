/** One operation of a client on one register, as the client saw it. */
export interface Operation {
  readonly id: number;
  readonly key: string;
  readonly call: Call;
  /** When it was sent. Invocations and responses of a history are numbered in the order in which they happened. */
  readonly invokedAt: number;
  /** When it was answered; Infinity where its fate is unknown. */
  readonly respondedAt: number;
  /** The response, or undefined if unknown. */
  readonly answer?: string;
}

/** An operation on a register. Values are strings; an unwritten register has no value. */
export type Call =
  | { readonly kind: "get" }
  | { readonly kind: "put"; readonly value: string }
  /** Returns `true`, or `false:` and the conflicting value. */
  | { readonly kind: "compare-and-swap"; readonly expected: string; readonly value: string }
  /** Answers the whole new value. */
  | { readonly kind: "append"; readonly value: string };

/** The value read from an empty register. */
export const emptyValue = "";

/** The sequential specification: returns the next state and the response for a call on `state`. */
export function applyCall(state: string, call: Call): { readonly state: string; readonly answer: string } {
  switch (call.kind) {
    case "get":
      return { state, answer: state };
    case "put":
      return { state: call.value, answer: "true" };
    case "compare-and-swap":
      if (state === call.expected) return { state: call.value, answer: "true" };
      return { state, answer: `false:${state}` };
    case "append": {
      const longer = state + call.value;
      return { state: longer, answer: longer };
    }
  }
}
