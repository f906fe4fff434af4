import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { FabricError } from "@revoada/fabric";
import { expect, onTestFinished, test } from "vitest";
import type { CriClient } from "../src/cri/client.ts";
import { Images } from "../src/images.ts";

const wanted = { image: "registry.test/shop:1", namespace: "shop", pullPolicy: "Always" } as const;
const credentials = [{ registry: "registry.test", username: "shop", password: "test" }];
const limit = "unexpected status: 429 Too Many Requests";

/** A node whose mirror last saw the image `old`, while the tag names `new`. `answers` are those of the origin, by who asks. */
async function nodeWith(answers: { mirror: string; anonymous: string; login: string }) {
  const server = createServer(({ headers }, response) => {
    if (headers["cache-control"] !== "only-if-cached") response.writeHead(502).end();
    else response.writeHead(200, { "docker-content-digest": "sha256:old" }).end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const directory = mkdtempSync(join(tmpdir(), "revoada-images-"));
  onTestFinished(() => {
    server.close();
    rmSync(directory, { recursive: true });
  });
  const mirror = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const ids = new Map<string, string>();
  const call = async (method: string, request?: { image: { image: string }; auth?: object }) => {
    const name = request?.image.image ?? "";
    if (method === "ListImages") return { items: [] };
    if (method === "ImageStatus")
      return { image: ids.has(name) ? { id: ids.get(name), repoTags: [], repoDigests: [] } : null };
    const asker = name.startsWith(mirror) ? "mirror" : request?.auth ? "login" : "anonymous";
    const id = /@sha256:(\w+)/.exec(name)?.[1] ?? answers[asker];
    if (id.includes(" ")) throw new FabricError("CRI_FAILED", id);
    ids.set(name, id).set(id, id);
    return { id };
  };
  const images = new Images({ call } as unknown as CriClient, join(directory, "images.json"), async () => mirror);
  return async (more: object = {}) => (await images.ensure({ ...wanted, ...more }, {})).id;
}

test("under a rate limit a pod gets the new image with its login, and otherwise the mirror's last", async () => {
  const answers = { mirror: limit, anonymous: limit, login: "new" };
  expect(await (await nodeWith(answers))({ credentials })).toBe("new");
  expect(await (await nodeWith(answers))()).toBe("old");
});

test("under a rate limit a restart keeps the image that a login has pulled, for its namespace only", async () => {
  const answers = { mirror: limit, anonymous: limit, login: "new" };
  const start = await nodeWith(answers);
  await start({ credentials });
  answers.login = limit;
  expect([await start({ credentials }), await start({ namespace: "other" })]).toEqual(["new", "old"]);
});

test.for([
  { mirror: limit, anonymous: limit, cause: "limits the rate of pulls" },
  { mirror: "old", anonymous: "dial tcp: connection refused", cause: "cannot be reached" },
])("a pull that needs the current tag fails if the registry $cause", async ({ cause, ...answers }) => {
  const start = await nodeWith({ ...answers, login: "new" });
  expect(await start()).toBe("old");
  await expect(start({ needsCurrentTag: true })).rejects.toThrow(`registry.test ${cause}`);
  expect(await start({ needsCurrentTag: true, credentials })).toBe("new");
});
