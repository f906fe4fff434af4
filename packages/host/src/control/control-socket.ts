import type { Logger } from "@revoada/fabric";
import { controlRegistry, controlServer, type ControlServer } from "@revoada/face-pure-raft";
import { registerControl, type ControlHost } from "./control.ts";

/** Opens the control socket, which serves the face's verbs and the node's control methods. */
export async function startControl(options: {
  readonly path: string;
  readonly logger: Logger;
  readonly host: ControlHost;
}): Promise<ControlServer> {
  const { path, logger, host } = options;
  const control = controlRegistry();
  registerControl(control, host);
  // Resolved per call: the face changes when the node gains or loses its replica.
  return controlServer({ path, face: () => host.cluster.face(), control, logger });
}
