/**
 * Apps rewrite or chown files that they mount writable, which a Secret does not allow. So such a file gets a copy in the
 * claim. Each local version has a path of its own, so an edit restarts its services and overwrites nothing.
 */
import { createHash } from "node:crypto";
import { shellWord } from "@revoada/utils";
import type { Context } from "../context.ts";
import { objectName } from "../names.ts";
import type { Service } from "../project.ts";
import { volumeKey } from "../settings.ts";
import type { DataImport, LocalFile } from "../types.ts";
import { isConfigurationTarget, localPathOf } from "./mounts.ts";
import { type Copy, copyAt, mainClaim, type PlacedMount } from "./place.ts";

function importOf(context: Context, { volume, service }: PlacedMount, file: LocalFile, earlier?: Copy): DataImport {
  const sha256 = createHash("sha256").update(file.content).digest("hex");
  const isAbandoned = context.options.flags?.abandon?.map(volumeKey).includes(volume) === true;
  const attributes = `${file.mode & 0o100 ? "x" : "r"}-${sha256}`;
  const isKept = !isAbandoned && earlier?.subPath.endsWith(attributes) === true;
  const pathOf = (version: number): string => `copies/${objectName(volume)}/${version}-${attributes}`;
  // A file that once had this name may have taken its copy along.
  const taken = [...context.record.places.values()].map((place) => copyAt(place)?.subPath);
  let version = (earlier?.version ?? 0) + 1;
  while (taken.includes(pathOf(version))) version++;
  const replaces = isKept || isAbandoned ? undefined : earlier;
  return {
    volume,
    source: localPathOf(context, volume),
    claim: mainClaim,
    subPath: isKept ? earlier.subPath : pathOf(version),
    service: service.name,
    isCopy: true,
    ...(replaces && { replaces: { subPath: replaces.subPath, digests: [replaces.sha256, sha256] } }),
  };
}

/** Moves such files into the claim, if their services hold it anyway. `earlierPlaces` includes abandoned ones. */
export function copyWritableFiles(
  context: Context,
  mounts: readonly PlacedMount[],
  besideData: ReadonlySet<Service>,
  earlierPlaces: ReadonlyMap<string, string>,
): { readonly mounts: readonly PlacedMount[]; readonly imports: readonly DataImport[] } {
  const { options, settings, record, report } = context;
  const imports = new Map<string, DataImport>();
  for (const [volume, uses] of Map.groupBy(mounts, (mount) => mount.volume)) {
    const writable = uses.filter(({ isReadOnly }) => !isReadOnly);
    const [first] = writable;
    if (first?.place?.type !== "shipped" || first.place.local.type === "missing") continue;
    const { local } = first.place;
    const isWanted = !settings.has(`volumes.${volume}.content`) && !writable.every(isConfigurationTarget);
    // Printed objects must hold the file themselves.
    const isPossible = options.cluster !== undefined && uses.every(({ service }) => besideData.has(service));
    if (local.type === "file" && isWanted && isPossible) {
      imports.set(volume, importOf(context, first, local, copyAt(earlierPlaces.get(volume))));
      record.places.delete(volume);
    } else
      report.warn(
        `volume ${volume}`,
        `is shipped read-only. If the app writes to it or changes its owner, pass --volume ${shellWord(volume)}:content=import`,
      );
  }
  const moved = mounts.map((mount): PlacedMount => {
    const subPath = imports.get(mount.volume)?.subPath;
    return subPath ? { ...mount, place: { type: "claim", claim: mainClaim, subPath, settingsPrefix: "" } } : mount;
  });
  return { mounts: moved, imports: [...imports.values()] };
}
