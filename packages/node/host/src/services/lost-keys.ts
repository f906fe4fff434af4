import type { NodeService, ServiceProblem } from "@revoada/fabric";
import type { CoreContext } from "../service.ts";

const problem: ServiceProblem = {
  subject: "encryption",
  message:
    "no member has the encryption key, so no Secret can be read and no credential issued. Run revoada encryption import with a saved " +
    "encryption.key, or give the Secrets up with revoada encryption rotate",
  failsHealth: true,
};

/** Fails the health of a master whose cluster has lost every copy of its encryption keys. */
export function lostKeysService(): NodeService<CoreContext> {
  return {
    name: "lost-keys",
    create: () => ({
      start: () => undefined,
      problems: ({ access }) => (access.keyring?.isLost === true ? [problem] : []),
    }),
  };
}
