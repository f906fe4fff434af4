import { faceContract, type FaceFixture, virtualTime } from "@revoada/fabric/contract/face";
import { virtualClock } from "@revoada/fabric/memory";
import { describe, test } from "vitest";
import { expectFailures } from "./references/defects.ts";
import { MemoryCatalog } from "./references/memory-catalog.ts";
import { type FaceDefect, MemoryFace } from "./references/memory-face.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

async function fixture(defect?: FaceDefect, hasLeases = true): Promise<FaceFixture> {
  const clock = virtualClock();
  const catalog = new MemoryCatalog(undefined, hasLeases ? clock : undefined);
  const face = new MemoryFace(catalog, defect);
  return {
    time: virtualTime(clock),
    face,
    sample: (name, variant) => ({
      ref: { kind: "Thing", name, namespace: "kit" },
      body: encoder.encode(JSON.stringify({ kind: "Thing", name, namespace: "kit", variant })),
    }),
    bundle: (samples) => encoder.encode(`[${samples.map(({ body }) => decoder.decode(body)).join(",")}]`),
    selector: { kind: "Thing" },
    malformed: encoder.encode('{"kind": 12}'),
    compact: () => catalog.compact(catalog.revision()),
    [Symbol.asyncDispose]: () => face.shutdown(),
  };
}

describe("a face in memory", () => {
  for (const { name, run } of faceContract(() => fixture())) test(name, run);
});

describe("a face without leases in memory", () => {
  for (const { name, run } of faceContract(() => fixture(undefined, false))) test(name, run);
});

const defects: Readonly<Record<FaceDefect, readonly string[]>> = {
  "serves before its start": [
    "before start every verb is FACE_NOT_RUNNING",
    "a face can be started and shut down repeatedly",
  ],
  "says created always": ["applying creates, applying another content updates"],
  "writes what is unchanged": ["a no-op apply causes no event"],
  "adds a byte to bodies": ["a native body comes back byte for byte"],
  "ignores ifRevision": ["ifRevision lets the holder of the newest write"],
  "applies documents one by one": ["a body of several resources is applied in order"],
  "takes any format": ["a format that the face does not speak"],
  "takes malformed bodies": ["a body that cannot be read is FORMAT_INVALID"],
  "deletes what is not there": ["a missing or deleted resource is FACE_RESOURCE_NOT_FOUND on get and delete"],
  "reads what is not there": ["a missing or deleted resource is FACE_RESOURCE_NOT_FOUND on get and delete"],
  "lists everything": ["a list holds the matching resources"],
  "pages over the present": ["pages of a list show one revision"],
  "takes any page token": ["an invalid page token is refused"],
  "begins watches empty": ["a watch yields the existing resources as added"],
  "calls every change added": ["a watch yields the existing resources as added", "a watch from a revision"],
  "is silent about gaps": ["a gap in history is a reset"],
  "watches on after its end": ["a watch that is aborted ends"],
  "counts no subscribers": ["resources and subscribers are counted"],
  "hides the age of stale reads": ["only a stale read reports its age"],
  "applies without the lease": ["a resource reports its lease and is deleted with it"],
  "hides leases": ["a resource reports its lease and is deleted with it"],
  "calls another lease unchanged": ["changing only the lease is an update"],
  "ignores fences": ["a fence lets the holder of a duty write"],
  "skips the fence of what is unchanged": ["a fence lets the holder of a duty write"],
  "ignores pages of leases": ["leases and their resources are paginated"],
  "renews ended leases": ["a live lease can be read"],
  "has no formats": ["the manifest names the face and its formats"],
};

describe("a face that is broken on purpose is found out: it", () => {
  for (const [defect, fails] of Object.entries(defects)) {
    test(defect, () =>
      expectFailures(
        faceContract(() => fixture(defect as FaceDefect)),
        fails,
      ),
    );
  }
});
