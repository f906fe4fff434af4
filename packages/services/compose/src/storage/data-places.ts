/** The place of a volume's data, by its settings and its definition. */
import { posix } from "node:path";
import { shellWord } from "@revoada/utils";
import type { Context } from "../context.ts";
import type { Fields } from "../fields.ts";
import { objectName, projectLabel } from "../names.ts";
import { pathInMainClaim, pathInOwnClaim } from "./claim-paths.ts";
import { dockerNameOf } from "./history.ts";
import { localPathOf, type Mount } from "./mounts.ts";
import { mainClaim, type Place } from "./place.ts";

const definitionOf = ({ root }: Context, volume: string): Fields => root.child("volumes").child(volume, "*");

/** Whether the caller has its data from elsewhere. */
export function isProvided({ options, settings }: Context, volume: string): boolean {
  return options.provided?.includes(volume) === true || settings.has(`volumes.${volume}.from`);
}

/** The usual directory in a claim. This is a stored format. Bind mounts keep their paths, so nested ones share files. */
function subPathOf(context: Context, { kind, volume }: Mount): string {
  if (kind === "named") {
    const usual = `${context.name}_${volume}`;
    const name = definitionOf(context, volume).text("name") ?? usual;
    if (!/^\w[\w.-]*$/.test(name) || /^\.+$/.test(volume))
      definitionOf(context, volume).refuse("name", `"${name}" is no valid name of a volume`);
    return name === usual ? `volumes/${volume}` : `named/${name}`;
  }
  // Unlike bind mounts, nested anonymous volumes share nothing.
  if (kind === "anonymous") return `unnamed/${encodeURIComponent(volume)}`;
  if (kind === "absolute") return posix.join("absolute", volume);
  const parts = volume.split("/");
  const levelsUp = parts.lastIndexOf("..") + 1;
  return posix.join(levelsUp === 0 ? "binds" : `binds-up-${levelsUp}`, ...parts.slice(levelsUp));
}

function usersClaim({ options: { cluster }, report, namespace }: Context, volume: string, claim: string): Place {
  const path = `volume ${volume}`;
  const remedy = `create it, or start empty with --volume ${shellWord(volume)}:claim=${mainClaim}`;
  const existing = cluster?.claims.find(({ metadata }) => metadata.name === claim);
  if (cluster === undefined) report.warn(path, `needs the claim ${namespace}/${claim}: ${remedy}`);
  else if (existing === undefined) report.refuse(path, `the claim ${namespace}/${claim} does not exist: ${remedy}`);
  else if (existing.metadata.labels?.[projectLabel] === namespace)
    report.refuse(
      path,
      `the claim ${claim} holds other volumes; name yours with --volume ${shellWord(volume)}:claim=NAME`,
    );
  return { type: "claim", claim, subPath: "" };
}

function driverPlace(context: Context, volume: string): Place | undefined {
  const fields = definitionOf(context, volume);
  const remedy = `make a claim for it, and pass --volume ${shellWord(volume)}:claim=NAME`;
  const driver = fields.text("driver") ?? "local";
  const pairs = fields.pairs("driver_opts");
  if (driver !== "local") return fields.refuse("driver", `${driver} is not supported: ${remedy}`);
  if (pairs.length === 0) return undefined;
  const { type = "none", o: list = "", device = "", ...unknown } = Object.fromEntries(pairs);
  const options = list.split(",");
  for (const name of Object.keys(unknown)) fields.refuse("driver_opts", `${name} is not supported`);
  if (options.includes("ro")) fields.refuse("driver_opts", "the option ro is not supported: put :ro on the mounts");
  if (type === "tmpfs") return { type: "memory" };
  if (options.includes("bind") || options.includes("rbind"))
    return { type: "host", path: localPathOf(context, device) };
  const [, host, path] = /^(?:([^/]*):)?(\/.*)$/.exec(device) ?? [];
  const server = options.find((option) => option.startsWith("addr="))?.slice("addr=".length) ?? host;
  if (type.startsWith("nfs") && server && path) return { type: "nfs", server, path, subPath: "" };
  return fields.refuse("driver_opts", `this mount of type ${type} is not supported: ${remedy}`);
}

/** The place that the volume's settings name or have named, if any. */
export function chosenPlace(context: Context, mount: Mount): Place | undefined {
  const { settings, report } = context;
  const { volume } = mount;
  const settingsPrefix = `volumes.${volume}.`;
  const nfs = settings.get(`${settingsPrefix}nfs`);
  const claim = settings.get(`${settingsPrefix}claim`);
  const own = ["size", "max-loss", "storage-class"].find((key) => settings.has(settingsPrefix + key));
  const given = [nfs && "nfs", claim && "claim", own].filter(Boolean);
  if (given.length > 1) report.refuse(`volume ${volume}`, `${given.join(" and ")} exclude each other; set one to none`);
  if (nfs !== undefined) {
    const colon = nfs.indexOf(":");
    return { type: "nfs", server: nfs.slice(0, colon), path: nfs.slice(colon + 1), subPath: "" };
  }
  if (claim !== undefined) return claim === mainClaim ? mainPlace(context, mount) : usersClaim(context, volume, claim);
  // The removal of a limit must not take a volume away from its data.
  const hasOwnClaim = context.record.places.get(volume)?.startsWith(`claim ${objectName(`${mainClaim}-${volume}`)}/`);
  if (own === undefined && !hasOwnClaim) return undefined;
  return { type: "claim", ...pathInOwnClaim(context, volume, subPathOf(context, mount)), settingsPrefix };
}

export function mainPlace(context: Context, mount: Mount): Place {
  return { type: "claim", ...pathInMainClaim(context, mount.volume, subPathOf(context, mount)), settingsPrefix: "" };
}

/** The claim of its name. Without one, the project's claim takes the data that Docker or an export has for it. */
function externalPlace(context: Context, mount: Mount): Place {
  const { options, record, settings } = context;
  const { volume } = mount;
  const claim = objectName(dockerNameOf(context, volume), 63);
  const recorded = record.places.get(volume);
  const hasClaim = options.cluster?.claims.some(({ metadata }) => metadata.name === claim) === true;
  const hasContent = isProvided(context, volume) || settings.has(`volumes.${volume}.content`);
  const isOwn =
    recorded === undefined
      ? hasContent && (!hasClaim || claim === mainClaim)
      : recorded.startsWith(`claim ${mainClaim}/`);
  return isOwn ? mainPlace(context, mount) : usersClaim(context, volume, claim);
}

/** For all kinds but relative bind mounts. */
export function dataPlace(context: Context, mount: Mount): Place {
  const { kind, volume } = mount;
  const chosen = chosenPlace(context, mount);
  const content = context.settings.get(`volumes.${volume}.content`);
  if (content !== undefined && content !== "empty")
    context.report.refuse(`volume ${volume}`, `content=${content} is a setting of relative bind mounts`);
  if (kind === "absolute") {
    if (chosen !== undefined && !context.record.places.has(volume) && !isProvided(context, volume))
      context.report.warn(`volume ${volume}`, "files at this path are not copied to the place that its settings name");
    return chosen ?? { type: "host", path: volume };
  }
  if (kind === "anonymous") return chosen ?? mainPlace(context, mount);
  const fields = definitionOf(context, volume);
  if (fields.flag("external") === true) return chosen ?? externalPlace(context, mount);
  return chosen ?? driverPlace(context, volume) ?? mainPlace(context, mount);
}
