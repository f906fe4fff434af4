/** Keeps `provides`, `provided`, and the members of a node and its status that name a feature, working over keys. Nothing is added here. */
import type { Backups } from "@revoada/backup";
import { backupContentKey, backupsKey } from "@revoada/backup/internal/service";
import { InvalidValueError, type NodeService as OpenService, type ServiceHost } from "@revoada/fabric";
import { programMembers, programsKey, registryKey } from "@revoada/pod-host/internal";
import { auditFields } from "@revoada/utils";
import type { Rule } from "../../audit/call.ts";
import { audited, overlay } from "../../audit/intercept.ts";
import type { CoreStatus } from "../../monitoring/status.ts";
import type { CoreContext } from "../../service.ts";
import type { Offer } from "../../service-set.ts";
import type { StartedCore } from "../../start/start-core.ts";
import { addressesKey } from "../addresses.ts";
import type { HostedNode, NodeService, NodeStatus, ServiceContext, ServiceInstance } from "./types.ts";

const backupVerbs = [
  "configure",
  "unconfigure",
  "create",
  "list",
  "verify",
  "restore",
  "delete",
  "cancel",
] satisfies (keyof Backups)[];
const backupRules = Object.fromEntries(
  backupVerbs.map((verb): [string, Rule] => [
    verb,
    { verb: `backup.${verb}`, input: auditFields("id", "ids"), result: auditFields("id") },
  ]),
);

function withOffers(instance: ServiceInstance): ServiceInstance {
  if (instance?.provides === undefined) return instance;
  const { programs, heldBlobs, backups, registry } = instance.provides;
  const members = programs && programMembers(programs);
  const provided: Offer[] = [...(members?.offers ?? [])];
  if (heldBlobs !== undefined) provided.push(backupContentKey.offer(heldBlobs));
  if (backups !== undefined) provided.push(backupsKey.offer(backups));
  if (registry !== undefined) provided.push(registryKey.offer(registry));
  const offers = [...(instance.offers ?? []), ...provided.map((offer) => ({ ...offer, isShared: true }))];
  return overlay(instance, { ...members, offers });
}

/** Turns a service's `provides` into offers. Its node must give it the context of {@link withProvided}. */
export function withProvides(service: NodeService): OpenService<CoreContext> {
  const create = async (): Promise<ServiceInstance> => withOffers(await service.create());
  return { name: service.name, isOptional: service.isOptional ?? false, create } as OpenService<CoreContext>;
}

export function withProvided(core: CoreContext): ServiceContext {
  const all = {
    programs: core.service(programsKey),
    heldBlobs: core.service(backupContentKey),
    backups: core.service(backupsKey),
    registry: core.service(registryKey),
  };
  return { ...core, provided: Object.fromEntries(Object.entries(all).filter(([, api]) => api !== undefined)) };
}

export function featureStatus(service: ServiceHost["service"]): Omit<NodeStatus, keyof CoreStatus> {
  const programs = service(programsKey);
  const networkPolicies = programs?.networkPolicies?.();
  const backup = service(backupsKey)?.status();
  return {
    runtimes: programs?.reports() ?? [],
    ...(networkPolicies && { networkPolicies }),
    ...(backup && { backup }),
  };
}

/** The core's `status` has the fields of {@link featureStatus} already. */
export function withFeatures({ node, recorder }: StartedCore, service: ServiceHost["service"]): HostedNode {
  const recorded = <Api extends object>(api: Api, rules: { readonly [Name in keyof Api]?: Rule }): Api =>
    recorder === undefined ? api : audited<Api>(api, rules, () => recorder);
  const addresses = recorded(node.service(addressesKey), { set: { verb: "address.set" } });
  return overlay(node as HostedNode, {
    addresses: () => addresses.list(),
    setAddresses: (order) => addresses.set(order),
    async backups() {
      const backups = service(backupsKey);
      if (backups === undefined) throw new InvalidValueError("services", undefined, "backups() among them");
      return recorded<Backups>(await backups.open(), backupRules);
    },
  });
}
