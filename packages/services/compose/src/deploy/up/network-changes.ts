/** What `up` changes of the addresses of a project that already runs. */
import { addressOfAnnotation, guardOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { publishedName } from "../../names.ts";
import type { Translation } from "../../types.ts";
import { keyOf, type ProjectApi } from "../project-api.ts";
import { seesClients } from "../reach/addresses.ts";
import { describeGuard } from "../reach/guards.ts";
import { serviceOf } from "../workloads.ts";
import type { Change } from "./changes.ts";

const named = (objects: readonly KubernetesObject[], name: string): KubernetesObject | undefined =>
  objects.find((object) => keyOf(object) === `Service ${name}`);

function guardChangesOf(objects: readonly KubernetesObject[], live: readonly KubernetesObject[]): readonly Change[] {
  const stepsOf = (service: KubernetesObject | undefined): string => JSON.stringify(service ? guardOf(service) : []);
  return objects
    .filter((one) => one.kind === "Service" && stepsOf(one) !== stepsOf(named(live, one.metadata.name)))
    .map((one) => ({ subject: `guard of ${serviceOf(one)}`, action: describeGuard(guardOf(one)) }));
}

export async function networkChangesOf(api: ProjectApi, { objects }: Translation): Promise<readonly Change[]> {
  const live = await api.listOwn("Service");
  const addressed = objects.filter(({ metadata }) => {
    const owner = metadata.annotations?.[addressOfAnnotation];
    return owner !== undefined && named(live, owner) !== undefined && named(live, metadata.name) === undefined;
  });
  const created = Array.from(new Set(addressed.map(serviceOf)), (name) => ({
    subject: `address of ${name}`,
    action: "create",
  }));
  const changes = [...guardChangesOf(objects, live), ...created];
  const before = named(live, publishedName);
  const after = named(objects, publishedName);
  if (before === undefined || after === undefined || seesClients(before) === seesClients(after)) return changes;
  return [...changes, { subject: "clients' addresses", action: seesClients(after) ? "show" : "hide" }];
}
