import { FabricError, type Logger } from "@revoada/fabric";
import { controlRegistry, controlServer, type ControlServer } from "@revoada/face-pure-raft";

/** The methods that client commands call first. */
const methods = ["status", "health", "formation", "identity"] as const;

/** Answers control calls with `NODE_FORMING` until the node has a cluster. */
export async function startFormingControl(options: {
  readonly path: string;
  readonly logger: Logger;
  readonly awaits: () => string;
}): Promise<ControlServer> {
  const { path, logger, awaits } = options;
  const refuse = (): never => {
    throw new FabricError("NODE_FORMING", `still forming: ${awaits()}`, { retryable: true });
  };
  const control = controlRegistry();
  for (const method of methods) control.register(method, async () => refuse());
  return controlServer({ path, face: refuse, control, logger });
}
