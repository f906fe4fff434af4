import type { ObjectValue } from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { expect, test } from "vitest";
import { nfsArguments } from "../src/volumes/nfs-source.ts";

const objects = objectCatalog(memoryCatalog(), jsonObjectCodec());
const put = (kind: string, name: string, value: ObjectValue) =>
  objects.write({ writes: [{ type: "put", ref: { kind, namespace: "files", name }, value }] });
await put("Service", "nas", { spec: { clusterIP: "10.96.0.9" } });
await put("Service", "alias", { spec: { externalName: "nas.example" } });
await put("Service", "headless", { spec: { clusterIP: "None" } });
await put("Endpoints", "headless", {
  subsets: [{ addresses: [{ ip: "10.244.0.2" }, { ip: "10.244.0.3", hostname: "b" }] }],
});

function resolve(source: ObjectValue, mountOptions: readonly string[] = []) {
  const persistent = { name: "v", claimName: "c", accessModes: [], isBlock: false, mountOptions };
  return nfsArguments({ source: { server: "nas", path: "/srv", ...source }, readOnly: true, persistent }, objects);
}

test.each([
  ["nas.example", "nas.example"],
  ["2001:db8::1", "[2001:db8::1]"],
  ["[2001:db8::1]", "[2001:db8::1]"],
  ["nas.files.svc.cluster.local", "10.96.0.9"],
  ["alias.files.svc", "nas.example"],
  ["headless.files.svc", "10.244.0.2"],
  ["b.headless.files.svc", "10.244.0.3"],
])("the server %s is mounted from %s", async (server, host) => {
  expect((await resolve({ server })).remote).toBe(`${host}:/srv`);
});

test("mount options override the defaults, but not readOnly", async () => {
  expect((await resolve({}, ["suid, rw", "nfsvers=3"])).options).toMatch(/^nosuid,.*,suid,rw,nfsvers=3,ro$/);
});

test.each([
  [{ server: "-v" }, [], "nfs.server"],
  [{ server: "nas:2049" }, [], "without a port"],
  [{ path: "srv" }, [], "an absolute path"],
  [{ server: "none.files.svc" }, [], "no Service files/none"],
  [{ server: "c.headless.files.svc" }, [], "no ready address"],
  [{}, ["hard,bg"], "mountOptions"],
])("%j with the options %j is refused", async (source, options, reason) => {
  await expect(resolve(source, options)).rejects.toThrow(reason);
});
