import { ignore } from "@revoada/utils";
import { type Authorizer, mastersGroup } from "@revoada/workload/internal/controller";
import { frontProxyName } from "../access/system-users.ts";
import { at, equal, type KubeObject, listAt, mapAt, textAt } from "../api/object.ts";
import { forbiddenStatus } from "../api/status.ts";
import { clientSigner, requestedUser } from "../controllers/client-certificates.ts";
import { resourceName } from "../kinds/kind.ts";
import type { AdmissionPlugin } from "./admission.ts";

const group = "certificates.k8s.io";

function decisions(request: KubeObject | undefined): readonly unknown[] {
  return listAt(request, "status", "conditions").filter((condition) =>
    /^(Approved|Denied)$/.test(textAt(condition, "type")),
  );
}

/** Records the requester of a certificate, refuses privileged subjects, and checks the `approve` and `sign` permissions for the signer. */
export function signingRequestRule(authorizer: Authorizer): AdmissionPlugin {
  return {
    mutate({ target, operation, object }) {
      if (target.kind.group !== group || operation !== "CREATE") return;
      const { name, uid, groups, extra } = target.user;
      Object.assign(mapAt(object, "spec"), { username: name, groups: [...groups], uid, extra });
    },
    async validate({ target, operation, object, previous }) {
      const { kind, subresource, user, name } = target;
      if (kind.group !== group || object === undefined) return;
      const signerName = textAt(object, "spec", "signerName");
      const refuse = (why: string): Error => forbiddenStatus(resourceName(kind), name, why);
      if (operation === "CREATE" && signerName === clientSigner) {
        const subject = await requestedUser(object).catch(ignore("validation refuses a malformed request"));
        if (subject?.groups.includes(mastersGroup))
          throw refuse(`use of ${clientSigner} signer with ${mastersGroup} group is not allowed`);
        if (subject?.name === frontProxyName) throw refuse(`the name ${frontProxyName} is reserved`);
      }
      const requireVerb = (verb: string): void => {
        const isAllowed = [signerName, `${signerName.split("/")[0]}/*`].some((signer) =>
          authorizer.isAllowed(user, {
            type: "resource",
            verb,
            group,
            resource: "signers",
            subresource: "",
            namespace: "",
            name: signer,
          }),
        );
        if (!isAllowed)
          throw refuse(`user not permitted to ${verb} requests with signerName ${JSON.stringify(signerName)}`);
      };
      if (subresource === "approval" || !equal(decisions(object), decisions(previous))) requireVerb("approve");
      if (at(object, "status", "certificate") !== at(previous, "status", "certificate")) requireVerb("sign");
    },
  };
}
