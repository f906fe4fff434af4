import { once } from "node:events";
import { connect } from "node:net";

/** Opens a TCP connection and closes it. Undefined if nothing answers within a second. */
export function knock(target: {
  readonly host: string;
  readonly port: number;
  readonly localAddress?: string;
}): Promise<"accepted" | "refused" | undefined> {
  const socket = connect({ ...target, signal: AbortSignal.timeout(1_000) }).on("error", () => undefined);
  return once(socket, "connect")
    .then(
      () => "accepted" as const,
      ({ code }: NodeJS.ErrnoException) => (code === "ECONNREFUSED" ? "refused" : undefined),
    )
    .finally(() => socket.destroy());
}
