import { chmodSync, closeSync, mkdirSync, openSync, readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { until } from "@revoada/harness";
import { expect, test } from "vitest";
import { revoada, revoadaInto } from "./cli.ts";
import { Daemon, joinAll, stableListen, workspace } from "./daemons.ts";
import { untilReady } from "./test-node.ts";

test("credentials are private or end soon, and a node that leaves keeps no encryption key", async () => {
  const folder = workspace();
  const faces = ["--face", "kubernetes?listen=127.0.0.1:0", "--face", "ui?listen=127.0.0.1:0"];
  const first = new Daemon(join(folder, "a"), "--bootstrap", "--strategy", "solo", ...faces, ...(await stableListen()));
  await untilReady(first);
  const here = ["--data-dir", first.directory];
  const body = Buffer.from("apiVersion: v1\nkind: Secret\nmetadata: {name: db, namespace: default}\n");
  await first.ask((client) => client.face.apply({ format: "yaml", body }));

  const modeAfter = async (line: string) => {
    const file = join(folder, line);
    const descriptor = openSync(file, "w");
    chmodSync(file, 0o644);
    const { code } = await revoadaInto(descriptor, ...line.split(" "), ...here).finally(() => closeSync(descriptor));
    return `${line}: ${code} ${(statSync(file).mode & 0o777).toString(8)}`;
  };
  const secret = ["kubeconfig", "token create", "credential create --user anna", "get secret db", "ui"];
  for (const line of secret) expect(await modeAfter(line)).toBe(`${line}: 0 600`);
  expect(await modeAfter("get secrets")).toBe("get secrets: 0 644");
  const tokens = await first.ask((client) => client.tokens());
  expect(tokens.map(({ expiresMs }) => expiresMs <= Date.now() + 3_600_000)).toEqual([true, true]);

  const open = async (link: string) => {
    const [url, code] = link.trim().split("/#login=");
    return (await fetch(`${url}/api/session`, { method: "POST", headers: { authorization: `Link ${code}` } })).status;
  };
  await revoada("credential", "revoke", "--file", join(folder, "kubeconfig"), ...here);
  expect(await open(readFileSync(join(folder, "ui"), "utf8"))).toBe(401);
  expect(await open((await revoada("ui", ...here)).out)).toBe(200);

  const [second] = (await joinAll([join(folder, "b")], join(folder, "token create"))) as [Daemon];
  await second.until(({ replica }) => replica === "learner");
  const namesIn = (path = "") => readdirSync(join(second.directory, path));
  await until("the learner to receive the keys", async () => namesIn().includes("encryption.key"));
  // The snapshot has the keys, sealed for the learner's identity key.
  const snapshot = join(second.directory, "snapshots/saved.rvds");
  mkdirSync(dirname(snapshot), { recursive: true });
  expect(await revoada("snapshot", "save", snapshot, ...here)).toMatchObject({ code: 0 });
  const { id } = await second.ask((client) => client.status());
  expect(readFileSync(snapshot).includes(`"spares":{"${id}"`)).toBe(true);
  expect(await revoada("leave", "--data-dir", second.directory)).toMatchObject({ code: 0 });
  expect(namesIn()).not.toContain("encryption.key");
  await second.ended();
  expect([namesIn().includes("encryption.key"), namesIn("wal"), namesIn("store")]).toEqual([false, [], []]);
  expect([namesIn().includes("identity.key"), namesIn("snapshots")]).toEqual([false, ["saved.rvds"]]);
  expect((await revoada("identity", "--data-dir", second.directory)).out).toContain(id);
  expect(await revoada("reset", "--yes", "--data-dir", second.directory)).toMatchObject({ code: 0 });
});
