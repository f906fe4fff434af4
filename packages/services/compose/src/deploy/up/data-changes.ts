/** What a deployment will do to the project's data, besides importing it. */
import type { PersistentVolumeClaim } from "@revoada/workload/internal/objects";
import { parseRecord } from "../../record.ts";
import { ofImage } from "../../storage/history.ts";
import { claimsIn } from "../data/claims.ts";
import { requestOf } from "../data/size.ts";
import { originOf } from "../identity/origin.ts";
import { isRecordObject } from "../removal.ts";
import type { Change } from "./changes.ts";
import type { Survey } from "./survey.ts";

export function* dataChangesOf({ record: stored, project, translation, claims }: Survey): Generator<Change> {
  const origin = stored && originOf(stored);
  if (origin?.isMarked !== true || origin.directory !== project.directory)
    yield { subject: `directory ${project.directory}`, action: "mark as the project's" };
  for (const claim of claimsIn(translation)) {
    const live: PersistentVolumeClaim | undefined = claims.find(
      ({ metadata }) => metadata.name === claim.metadata.name,
    );
    if (live !== undefined && requestOf(live) !== requestOf(claim))
      yield { subject: `claim ${claim.metadata.name}`, action: `resize to ${requestOf(claim)}` };
  }
  const before = [...parseRecord(stored).places].filter(([volume]) => !volume.endsWith(ofImage));
  const { places, retired } = parseRecord(translation.objects.find(isRecordObject));
  for (const [earlier, place] of before) {
    if (places.get(earlier) === place || !place.startsWith("claim ")) continue;
    const [volume] = [...places].find(([, other]) => other === place) ?? [];
    if (volume !== undefined) yield { subject: `volume ${volume}`, action: `keep the data of ${earlier}` };
    else if (retired.has(place)) yield { subject: `volume ${earlier}`, action: `leave its data in ${place}` };
  }
}
