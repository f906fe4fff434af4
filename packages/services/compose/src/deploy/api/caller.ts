/** What an operation says while it works. A text may quote a container's output. */
export type DeployEvent =
  | { readonly type: "note" | "warning"; readonly text: string }
  /** A `totalBytes` of 0 is unknown. */
  | { readonly type: "transfer"; readonly subject: string; readonly bytes: number; readonly totalBytes: number }
  /** The transfer has ended, or failed. */
  | { readonly type: "transferred"; readonly subject: string };

/** The user for whom an operation runs, on the machine that has the project's files. */
export interface Caller {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly workingDirectory: string;
  /** Aborts when the user interrupts. */
  readonly signal: AbortSignal;
  /** Must not throw. */
  readonly report: (event: DeployEvent) => void;
  /** Asks whether the user's `docker login` for a registry may be stored in the cluster. Default: it may not. */
  readonly mayStoreLogin?: (registry: string) => Promise<boolean>;
}

export function note({ report }: Caller, text: string): void {
  report({ type: "note", text });
}

export function warn({ report }: Caller, text: string): void {
  report({ type: "warning", text });
}

/** Returns a caller that hears each warning once, for an operation that may check the same things again. */
export function warningOnce(caller: Caller): Caller {
  const shown = new Set<string>();
  const report = (event: DeployEvent): void => {
    if (event.type === "warning" && shown.has(event.text)) return;
    if (event.type === "warning") shown.add(event.text);
    caller.report(event);
  };
  return { ...caller, report };
}

/** Reports the state of each subject whenever it changes. */
export class Progress {
  readonly #caller: Caller;
  readonly #states = new Map<string, string>();

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  show(subject: string, state: string): void {
    if (this.#states.get(subject) !== state) note(this.#caller, `${subject}: ${state}`);
    this.#states.set(subject, state);
  }
}

/** Passes a stream on, and reports its progress. */
export async function* withProgress(
  { report }: Caller,
  subject: string,
  totalBytes: number,
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  try {
    for await (const chunk of chunks) {
      yield chunk;
      bytes += chunk.length;
      report({ type: "transfer", subject, bytes, totalBytes });
    }
  } finally {
    report({ type: "transferred", subject });
  }
}
