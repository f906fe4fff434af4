import { execFile, spawnSync } from "node:child_process";
import { promisify } from "node:util";
import { servedFace } from "@revoada/face-systemd";
import { objectsOfFile } from "@revoada/face-systemd/files";
import { refOf, valueOf } from "@revoada/workload/internal/objects";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { ClusterView } from "../src/api/cluster-view.ts";
import { start } from "../src/controller.ts";
import { newContext } from "./face-context.ts";

describe.skipIf(spawnSync("systemctl", ["--version"]).status !== 0)("unmodified clients", { timeout: 30_000 }, () => {
  async function serve(files: Record<string, string>, context = newContext()) {
    const face = await servedFace({}).start(context);
    onTestFinished(async () => face[Symbol.asyncDispose]());
    await start(context);
    for (const object of Object.entries(files).flatMap(([path, content]) => objectsOfFile(path, content)))
      await context.objects.write({ writes: [{ type: "put", ref: refOf(object), value: valueOf(object) }] });
    return async (line: string) => {
      const [program = "", ...args] = line.split(" ");
      return (
        await promisify(execFile)(program, ["--user", ...args], {
          env: { PATH: process.env["PATH"], XDG_RUNTIME_DIR: context.node.directory },
        })
      ).stdout;
    };
  }

  test("start, list and stop units", async () => {
    const run = await serve({
      "a.target": "[Unit]\nRequires=b.timer",
      "b.timer": "[Timer]\nOnCalendar=2150-01-02 12:00",
      "b.service": "[Service]\nExecStart=true",
    });
    await run("systemctl start a.target");
    expect(await run("systemctl list-timers")).toMatch(/2150-01-0.*b\.timer +b\.service/);
    expect(await run("systemctl show b")).toContain("TriggeredBy=b.timer\n");
    await run("systemctl stop b.timer");
    await expect(run("systemctl is-active a.target")).rejects.toMatchObject({ code: 3, stdout: "inactive\n" });
    await expect(run("systemctl start missing")).rejects.toMatchObject({ code: 5 });
  });

  test("queue the jobs of one command line without waiting for each unit's machine", async () => {
    const run = await serve({ "a@.service": "[Service]\nExecStart=true" });
    const settled = vi.spyOn(ClusterView.prototype, "settled").mockResolvedValue();
    onTestFinished(() => settled.mockRestore());
    await run("systemctl start --no-block a@1");
    // Once, before the job is queued.
    expect(settled.mock.calls.filter(([matches]) => matches("a@1.service"))).toHaveLength(1);
  });

  test("see what a unit waits for while its pod stays on a lost node", async () => {
    const context = newContext();
    const run = await serve({ "a.service": "[Service]\nExecStart=true" }, context);
    const settled = vi.spyOn(ClusterView.prototype, "settled").mockResolvedValue();
    onTestFinished(() => settled.mockRestore());
    await run("systemctl start --no-block a");
    const setReady = async (condition: object) => {
      const [{ ref, value }] = (await context.objects.list({ kind: "Pod" })).items as [any];
      const status = { conditions: [{ type: "Ready", ...condition }] };
      await context.objects.write({ writes: [{ type: "put", ref, value: { ...value, status } }] });
    };
    const shown = () => run("systemctl show --value -p StatusText a");
    await setReady({ status: "False", reason: "NodeLost", message: "node n does not answer" });
    await expect.poll(shown, { timeout: 20_000 }).toBe("node n does not answer\n");
    await setReady({ status: "True" });
    await expect.poll(shown, { timeout: 20_000 }).toBe("\n");
  });

  test("introspect the manager", async () => {
    const run = await serve({});
    expect(await run("busctl introspect org.freedesktop.systemd1 /org/freedesktop/systemd1")).toMatch(
      /\.StartUnit +method +ss +o /,
    );
  });

  test("are refused a start that is too large for one transaction, and the manager goes on", async () => {
    const wants = Array.from({ length: 1100 }, (_, index) => `b@${index}.target`).join(" ");
    const run = await serve({ "a.target": `[Unit]\nWants=${wants}`, "b@.target": "[Unit]" });
    await expect(run("systemctl start a.target")).rejects.toThrow(/Too many units/);
    await run("systemctl start b@1.target");
  });
});
