import { controlRegistry, controlServer, type ControlServer } from "@revoada/control";
import { FabricError, type Logger } from "@revoada/fabric";

/** The methods that client commands call first. */
const methods = ["status", "health", "formation", "identity"] as const;

/** Answers control calls until the node runs: with `NODE_FORMING` and what it `awaits`, or with a `refusal` of the caller's. */
export async function startFormingControl(
  options: { readonly path: string; readonly logger: Logger } & (
    | { readonly awaits: () => string }
    | { readonly refusal: () => FabricError }
  ),
): Promise<ControlServer> {
  const { path, logger } = options;
  const refuse = (): never => {
    if ("refusal" in options) throw options.refusal();
    throw new FabricError("NODE_FORMING", `still forming: ${options.awaits()}`, { retryable: true });
  };
  const control = controlRegistry();
  for (const method of methods) control.register(method, async () => refuse());
  return controlServer({ path, face: refuse, control, logger });
}
