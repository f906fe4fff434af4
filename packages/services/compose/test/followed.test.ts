import type { Translation } from "@revoada/compose";
import type { ConfigMap } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { recordName } from "../src/names.ts";
import { after, bind, containerOf, convert, directory, file, find, refusals, volume, warningsOf } from "./projects.ts";

const reader = { volumes: [bind("/shop/site", "/site", { read_only: true })] };
const writer = { volumes: [bind("/shop/site", "/site")] };
const large = { "/shop/site": { type: "unread", reason: "it is large" } } as const;
const small = { "/shop/site": directory({ page: file("text") }) };
const fresh = { claims: [] };
const mountOf = (translation: Translation) => containerOf(translation).volumeMounts?.[0];
const followedMount = { subPath: expect.stringMatching(/^followed\/site-\w+\/current$/), readOnly: true };

/** As the last release has left a large directory, which knew nothing of writers. */
function importedEarlier() {
  const first = convert({ web: writer }, { local: large, cluster: fresh });
  const record = find(first, "ConfigMap", recordName) as ConfigMap;
  const { written: _written, ...data } = record.data ?? {};
  return { ...after(first), record: { ...record, data } };
}

test("a read-only directory is followed once it is large, and stays so when it shrinks", () => {
  const shipped = convert({ web: reader }, { local: small, cluster: fresh });
  expect(shipped.followed).toEqual([]);
  const grown = convert({ web: reader }, { local: large, cluster: after(shipped) });
  expect(grown).toMatchObject({ imports: [], followed: [{ volume: "./site", wasImported: false }] });
  expect(mountOf(grown)).toMatchObject(followedMount);
  expect(convert({ web: reader }, { local: small, cluster: after(grown) }).followed).toEqual(grown.followed);
});

test("a checkout without the files keeps the cluster's copy", () => {
  const cluster = after(convert({ web: reader }, { local: large, cluster: fresh }));
  for (const local of [{}, { "/shop/site": directory({ ".gitkeep": file("") }) }]) {
    const result = convert({ web: reader }, { local, cluster });
    expect(result.followed).toMatchObject([{ isAbsent: true }]);
    expect(warningsOf(result)).toContain("the cluster keeps its copy");
    expect(refusals({ web: writer }, { local, cluster })).toContain("has no files");
  }
});

test("a directory that a service writes is data, also after that service has gone", () => {
  const followed = convert({ web: reader }, { local: large, cluster: fresh });
  const written = convert({ web: reader, build: writer }, { local: large, cluster: after(followed) });
  expect(written).toMatchObject({ followed: [], imports: [{ subPath: "binds/site" }] });
  const later = convert({ web: reader }, { local: large, cluster: after(written) });
  expect(later).toMatchObject({ followed: [], imports: [] });
  expect(mountOf(later)?.subPath).toBe("binds/site");
});

test("an earlier release's import is followed, but not by a checkout that lacks it", () => {
  const lacking = convert({ web: reader }, { cluster: importedEarlier() });
  expect(mountOf(lacking)?.subPath).toBe("binds/site");
  for (const local of [large, small])
    expect(convert({ web: reader }, { local, cluster: after(lacking) }).followed).toMatchObject([
      { wasImported: true, dataSubPath: "binds/site" },
    ]);
  const flags = { volume: ["./site:content=import"] };
  expect(convert({ web: reader }, { local: large, cluster: importedEarlier(), flags }).followed).toEqual([]);
});

test("run leaves an earlier release's import where its service mounts it", () => {
  const run = convert({ web: reader }, { local: large, cluster: importedEarlier(), isOneOff: true });
  expect(run.followed).toEqual([]);
  expect(convert({ web: reader }, { local: large, cluster: after(run) }).followed).toHaveLength(1);
});

test("a read-only directory from an export stays data at the next up", () => {
  const first = convert({ web: reader }, { local: small, cluster: fresh, provided: ["./site"] });
  expect(mountOf(convert({ web: reader }, { local: small, cluster: after(first) }))?.subPath).toBe("binds/site");
});

test("a followed directory can have a claim of its own, and gets the mount points of other volumes", () => {
  const web = { volumes: [...reader.volumes, volume("uploads", "/site/up/loads")] };
  expect(
    convert({ web }, { local: large, cluster: fresh, flags: { volume: ["./site:size=9Gi"] } }).followed,
  ).toMatchObject([{ claim: expect.stringMatching(/^data-site/), mountPoints: ["up/loads/"] }]);
});

test("a large file is followed only if it is read-only", () => {
  const local = { "/shop/site": { ...large["/shop/site"], isFile: true } };
  expect(mountOf(convert({ web: reader }, { local, cluster: fresh }))).toMatchObject(followedMount);
  expect(convert({ web: writer }, { local, cluster: fresh })).toMatchObject({ followed: [], imports: [{}] });
});

test("a caller that does not update copies gets a large directory as an import", () => {
  const translation = convert({ web: reader }, { local: large, cluster: fresh, updatesFollowed: false });
  expect(translation).toMatchObject({ imports: [{ subPath: "binds/site" }], followed: [] });
});
