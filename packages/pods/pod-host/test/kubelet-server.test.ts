import type { NodeId } from "@revoada/fabric";
import { expect, test, vi } from "vitest";
import { KubeletServer } from "../src/kubelet/server.ts";

test("connections that wait for a certificate fail together, and the next one tries again", async () => {
  const id = "1".repeat(64) as NodeId;
  const certificateAuthority = vi.fn<() => Promise<string>>().mockRejectedValue(new Error("no master"));
  const server = new KubeletServer({ nodes: { list: () => [{ id }] }, access: { certificateAuthority } } as never);
  const connect = () => server.prepare(id, "127.0.0.1");
  await Promise.allSettled([connect(), connect(), connect()]);
  await expect(connect()).rejects.toThrow("no master");
  expect(certificateAuthority).toHaveBeenCalledTimes(2);
});
