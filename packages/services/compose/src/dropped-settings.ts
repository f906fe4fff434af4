/** Keys that are harmless with some values. With others they protect something or change a result, so those are refused. */
import { isRecord } from "@revoada/utils";
import type { Context } from "./context.ts";
import type { Fields } from "./fields.ts";
import { networksOf } from "./network/networks.ts";
import { gpuRequestsOf } from "./pod/resources.ts";
import type { Service } from "./project.ts";
import type { Storage } from "./storage/storage.ts";

const bridge = "com.docker.network.bridge.";
/** By the end of their name, the values that the pod network has anyway. */
const usualNetworkOptions: Readonly<Record<string, RegExp>> = {
  enable_icc: /^(true|1)$/,
  enable_ip_masquerade: /^(true|1)$/,
  host_binding_ipv4: /^0\.0\.0\.0$/,
  gateway_mode_ipv4: /^nat$/,
};
const harmlessNetworkOption = /^com\.docker\.network\.(driver\.mtu|bridge\.(name|gateway_mode_ipv6)|enable_ipv6)$/;

/** A driver that sends logs away, or keeps them from being stored, is refused. */
function checkLogging({ fields }: Service): void {
  const key = "logging.driver";
  const driver = fields.child("logging").text("driver") ?? "json-file";
  if (driver === "journald") fields.warn(key, "has no effect: the logs are in the node's files, not in its journal");
  else if (driver === "none")
    fields.refuse(key, "none is not supported: nodes store all that a service prints. If they may, remove logging");
  else if (!["json-file", "local"].includes(driver))
    fields.refuse(key, `${driver} is not supported: remove logging, and let a collector read the nodes' log files`);
}

/** The device plugin chooses the GPU. That is the one with the number 0 on a machine that has no other. */
function checkGpus({ options }: Context, { fields }: Service): void {
  const nodes = options.cluster?.access?.nodes ?? [];
  const hasChoice = nodes.some(({ status }) => Number(status?.capacity?.["nvidia.com/gpu"]) > 1);
  for (const request of gpuRequestsOf(fields)) {
    const ids = request.texts("device_ids");
    if (ids.join() === "0" && !hasChoice)
      request.warn("device_ids", "acts as count: 1. On a machine with several GPUs, the device plugin chooses");
    else if (ids.length > 0)
      request.refuse("device_ids", `the device plugin chooses which GPUs: replace this with count: ${ids.length}`);
  }
}

function checkLinks({ fields }: Service): void {
  for (const link of fields.texts("external_links")) {
    const [name, alias = name] = link.split(":");
    if (alias !== name)
      fields.refuse(
        "external_links",
        `the alias ${alias} is not supported: give it to ${name} under aliases, on a shared network`,
      );
  }
}

function* textsIn(value: unknown): Generator<string> {
  if (typeof value === "string") yield value;
  else if (Array.isArray(value) || isRecord(value)) for (const item of Object.values(value)) yield* textsIn(item);
}

/** What the project tells its programs. */
function* givenTexts({ services, root, options }: Context): Generator<string> {
  for (const { fields } of services.values())
    for (const key of ["environment", "command", "entrypoint", "healthcheck", "dns", "extra_hosts"])
      yield* textsIn(fields.peek(key));
  yield* textsIn(root.peek("configs"));
  for (const local of options.files?.values() ?? [])
    if (local.type === "file") yield Buffer.from(local.content).toString();
}

/** An address that only stands there changes nothing. One that a program is given would lead nowhere. */
function checkAddress(context: Context, service: Service, fields: Fields): void {
  const address = fields.text("ipv4_address");
  if (!address) return;
  const pattern = new RegExp(String.raw`(?<![\d.])${RegExp.escape(address)}(?!\d)`);
  if (givenTexts(context).some((text) => pattern.test(text)))
    fields.refuse(
      "ipv4_address",
      `the project uses ${address}, but the cluster assigns addresses: use the name ${service.name}`,
    );
  else fields.warn("ipv4_address", "has no effect: the cluster assigns addresses, so use the services' names");
}

function checkNetwork(fields: Fields): void {
  for (const [name, value] of fields.pairs("driver_opts")) {
    const usual = name.startsWith(bridge) ? usualNetworkOptions[name.slice(bridge.length)] : undefined;
    if (harmlessNetworkOption.test(name)) fields.warn("driver_opts", `${name} has no effect on the pod network`);
    else if (!(usual instanceof RegExp && usual.test(value)))
      fields.refuse("driver_opts", `${name}=${value} is not supported`);
  }
}

/** Each mount of a tmpfs gets its own memory. */
function checkSharedMemory({ report }: Context, { mounts }: Storage): void {
  const inMemory = mounts.filter(({ place }) => place?.type === "memory");
  for (const [volume, uses] of Map.groupBy(inMemory, (mount) => mount.volume))
    if (uses.length > 1) report.refuse(`volume ${volume}`, "a tmpfs cannot be shared: remove its driver_opts");
}

export function refuseDroppedSettings(context: Context, storage: Storage): void {
  checkSharedMemory(context, storage);
  for (const service of context.services.values()) {
    checkLogging(service);
    checkLinks(service);
    checkGpus(context, service);
    for (const fields of service.fields.named("networks").values()) checkAddress(context, service, fields);
    for (const { key } of networksOf(context, service)) checkNetwork(context.root.child("networks").child(key, "*"));
  }
}
