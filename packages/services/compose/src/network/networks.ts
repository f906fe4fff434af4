import { networkLabelPrefix, sharedNetworkLabelPrefix } from "@revoada/workload/internal/objects";
import { objectName } from "../names.ts";
import type { Project, Service } from "../project.ts";

export interface Network {
  readonly key: string;
  /** As Docker would call it, such as `shop_default`. */
  readonly name: string;
  /** The label of its pods. */
  readonly label: string;
  /** Whether other projects can join it by its name. */
  readonly isShared: boolean;
  readonly isInternal: boolean;
}

function readNetwork(project: Project, key: string): Network {
  const fields = project.root.child("networks").child(key, "*");
  const usual = `${project.name}_${key}`;
  const name = fields.text("name") ?? usual;
  const driver = fields.text("driver") ?? "bridge";
  if (!["bridge", "overlay"].includes(driver))
    fields.refuse("driver", `${driver} is not supported: publish ports at --address, or use network_mode: host`);
  if (fields.flag("enable_ipv6") === true) fields.warn("enable_ipv6", "has no effect: the pod network has IPv4 only");
  if (fields.flag("enable_ipv4") === false) fields.warn("enable_ipv4", "has no effect: the pod network has IPv4 only");
  const isExternal = fields.flag("external") === true;
  if (isExternal)
    fields.warn("external", `joins only projects that have ${name} as an external network, or as the name of one`);
  const isShared = isExternal || name !== usual;
  const label = isShared ? sharedNetworkLabelPrefix + objectName(name) : networkLabelPrefix + objectName(key);
  return { key, name, label, isShared, isInternal: fields.flag("internal") === true };
}

export function networksOf(project: Project, { fields }: Service): readonly Network[] {
  const mode = fields.text("network_mode");
  if (mode && !/^(host|none|bridge|default|service:.*)$/.test(mode))
    fields.refuse("network_mode", `${mode} is not supported: use host, none, bridge or service:NAME`);
  if (mode === "bridge" || mode === "default") return [readNetwork(project, "docker0")];
  const keys = [...fields.named("networks").keys()];
  return (keys.length > 0 || mode ? keys : ["default"]).map((key) => readNetwork(project, key));
}

/** Whether the service has no network that leads outside. */
export const isEnclosed = (project: Project, service: Service): boolean =>
  networksOf(project, service).every(({ isInternal }) => isInternal);
