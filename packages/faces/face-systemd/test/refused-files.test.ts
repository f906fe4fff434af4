import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { dirname, join } from "node:path";
import { servedFace } from "@revoada/face-systemd";
import { reviewFile } from "@revoada/face-systemd/files";
import { expect, test } from "vitest";
import { encodeMessage } from "../src/bus/wire.ts";
import { start } from "../src/controller.ts";
import { newContext } from "./face-context.ts";

const unit = (lines: string): string => `[Service]\nExecStart=/bin/true\n${lines}\n`;
const onHost = "[X-Revoada]\nManager=host";

test("link and edit store nothing that apply would refuse", async () => {
  const context = newContext();
  const { directory } = context.node;
  const outcomes: string[] = [];
  const audit = {
    record: ({ outcome, code }: { outcome: string; code?: string | undefined }) => void outcomes.push(code ?? outcome),
  };
  await using _face = await servedFace({}).start({ ...context, audit });
  await start(context);
  const socket = connect(join(directory, "bus")).on("error", () => undefined);
  socket.resume().write("\0AUTH EXTERNAL 30\r\nBEGIN\r\n");
  const call = async (member: string, signature = "", body: unknown[] = []): Promise<string | undefined> => {
    const serial = outcomes.length + 1;
    socket.write(encodeMessage({ type: 1, serial, path: "/org/freedesktop/systemd1", member, signature, body }));
    await expect.poll(() => outcomes, { timeout: 10_000 }).toHaveLength(serial);
    return outcomes.at(-1);
  };
  const write = (relative: string, text: string): string => {
    const path = join(directory, relative);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    return path;
  };
  const link = (text: string) => call("LinkUnitFiles", "asbb", [[write("own/web.service", text)], false, false]);
  expect(await link(unit("SystemCallFilter=@system-service"))).toBe("NotSupported");
  expect(await link(unit(""))).toBe("ok");

  const dropIn = "config/systemd/user/web.service.d/override.conf";
  const edit = (text: string) => {
    write(dropIn, `[Service]\n${text}\n`);
    return call("Reload");
  };
  expect([await edit("Usr=www"), existsSync(join(directory, dropIn))]).toEqual(["NotSupported", false]);
  expect(await edit("User=www")).toBe("ok");
  expect(await edit("PrivateNetwork=yes")).toBe("NotSupported");
  expect(readFileSync(join(directory, dropIn), "utf8")).toContain("User=www");
  expect(await edit(`PrivateNetwork=yes\n${onHost}`)).toBe("ok");
});

test("what a host's systemd enforces is not refused, also in a drop-in of an instance", () => {
  const review = (lines: string) => reviewFile({ path: "lib/web.service", text: unit(lines) }, []);
  expect(review("MemoryMax=50%").error).toContain("expected an absolute size");
  expect(review(`MemoryMax=50%\nTasksMax=15%\n${onHost}`)).toEqual({ warnings: [] });
  expect(review(`MemoryMax=half\n${onHost}`).error).toContain("MemoryMax=half");
  const dropIn = { path: "etc/web@1.service.d/override.conf", text: "[Service]\nPrivateNetwork=yes\n" };
  expect(reviewFile(dropIn, [{ path: "lib/web@.service", text: unit(onHost) }]).error).toBeUndefined();
});
