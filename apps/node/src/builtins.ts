import type { FacePlugin } from "@revoada/fabric";
import { supervisor } from "@revoada/face-bare-metal/plugin";
import { etcd } from "@revoada/face-etcd/plugin";
import { kubernetes } from "@revoada/face-k8s/plugin";
import { nomad } from "@revoada/face-nomad/plugin";
import { systemd } from "@revoada/face-systemd/plugin";
import type { loginLink } from "@revoada/face-ui/login";
import { ui } from "@revoada/face-ui/plugin";

/** The faces that every node has. The first that matches a file reads it, so that a unit's drop-in is not taken for supervisor configuration. */
export const builtinFaces: readonly FacePlugin[] = [kubernetes(), nomad(), systemd(), supervisor(), etcd(), ui()];

/** Loads what makes login links for the page. */
export function loadPageLogin(): Promise<{ readonly loginLink: typeof loginLink }> {
  return import("@revoada/face-ui/login");
}
