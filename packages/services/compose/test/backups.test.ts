import type { Translation } from "@revoada/compose";
import type { ConfigMap } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { after, bind, convert, podOf, refusals, volume } from "./projects.ts";

const web = {
  volumes: [
    bind("/opt/config", "/config"),
    bind("/srv/media", "/media", { read_only: true }),
    bind("/shop/data", "/data"),
    bind("/shop/data/db", "/db"),
    volume("cache", "/cache"),
  ],
};
const cluster = { claims: [], defaultNode: "a" };
const choosing = (...settings: string[]) => ({ top: { volumes: { cache: {} } }, cluster, flags: { volume: settings } });
const notesOf = (translation: Translation): unknown =>
  JSON.parse((after(translation).record as ConfigMap).data?.["backups"] ?? "");

test("the record tells backups which paths are written, and what is left out, and no choice changes a pod", () => {
  const plain = convert({ web }, choosing());
  expect(notesOf(plain)).toEqual({ "node a:/opt/config": "write", "node a:/srv/media": "read" });
  const chosen = convert(
    { web },
    choosing("cache:backup=false", "/opt/config:backup=true", "./data:backup-exclude=tmp,logs/old/"),
  );
  expect(notesOf(chosen)).toEqual({
    "node a:/opt/config": "include",
    "node a:/srv/media": "read",
    "claim data/volumes/cache": "exclude",
    "claim data/binds/data/tmp": "exclude-part",
    "claim data/binds/data/logs/old": "exclude-part",
  });
  expect(podOf(chosen)).toEqual(podOf(plain));
  expect(notesOf(convert({ web }, { ...choosing(), cluster: { ...cluster, ...after(chosen) } }))).toEqual(
    notesOf(chosen),
  );
});

test("the path of a service whose profile is off stays in the backups, and one that has left the file does not", () => {
  const tools = { volumes: [bind("/opt/tools")] };
  const earlier = { cluster: { ...cluster, ...after(convert({ web: {}, tools }, { cluster })) } };
  expect(notesOf(convert({ web: {} }, { ...earlier, inactive: ["tools"] }))).toEqual({ "node a:/opt/tools": "write" });
  expect(notesOf(convert({ web: {} }, earlier))).toEqual({});
});

test.for([
  [["./data:backup=false"], "would leave out ./data/db too"],
  [["cache:nfs=nas:/cache", "cache:backup=true"], "backups cannot have a share"],
  [["cache:backup-exclude=../db"], "expected paths in the volume"],
  [["cache:backup-exclude=/tmp"], "expected paths in the volume"],
  [["web:image:backup=false"], "needs a mounted volume"],
] as const)("the choice %s is refused", ([settings, message]) => {
  expect(refusals({ web }, choosing(...settings))).toContain(message);
});
