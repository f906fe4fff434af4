/** `revoada apps` against the real controllers of every face. URLs are in `ingress.long.test.ts`. */
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { AppsReport } from "@revoada/fabric";
import { expect, test } from "vitest";
import { deployment, manifest } from "../page/shop.ts";
import { revoada } from "./cli.ts";
import { soloNode, workspace } from "./daemons.ts";

test.skipIf(!existsSync("/bin/systemctl"))(
  "a program of any face that keeps crashing is down and named by health, until it works again",
  async () => {
    const folder = workspace();
    const faces = ["--face", "systemd", "--processes", "own-user", "--containers", "off"];
    const node = await soloNode(join(folder, "node"), ...faces);
    const run = (...words: readonly string[]) => revoada(...words, "--data-dir", node.directory);
    const broken = join(folder, "broken");
    const script = `echo private words; until test -e ${broken}; do sleep 0.2; done; exit 3`;
    const files = {
      "web.yaml": manifest(deployment("default", "web", 1, {}, script)),
      "queue.conf": `[program:queue]\ncommand=/bin/sh -c '${script}'\nstartretries=1000\n`,
      "mail.service": `[Unit]\nStartLimitIntervalSec=0\n[Service]\nExecStart=/bin/sh -c '${script}'\nRestart=always\nRestartSec=2\n`,
      "search.nomad": `job "search" {
        group "main" {
          restart {
            attempts = 1000
            delay    = "1s"
          }
          task "main" {
            driver = "raw_exec"
            config {
              command = "/bin/sh"
              args    = ["-c", "${script}"]
            }
          }
        }
      }`,
    };
    for (const [name, text] of Object.entries(files)) {
      writeFileSync(join(folder, name), text);
      expect(await run("apply", "-f", join(folder, name))).toMatchObject({ code: 0 });
    }
    expect(await run("systemctl", "start", "mail")).toMatchObject({ code: 0 });
    const names = ["nomad:search", "supervisor:queue", "systemd:mail.service", "web"];
    const all = (code: number, state: string) =>
      expect
        .poll(async () => {
          const result = await run("apps", "-o", "json");
          return [result.code, ...(JSON.parse(result.out) as AppsReport).apps.map((app) => `${app.name} ${app.state}`)];
        })
        .toEqual([code, ...names.map((name) => `${name} ${state}`)]);

    await all(0, "running");
    writeFileSync(broken, "");
    await all(1, "down");
    expect(await run("health")).toMatchObject({ code: 0, out: expect.stringContaining(`down: ${names.join(", ")}`) });
    expect((await run("apps", "-o", "json")).out).not.toContain("private words");
    expect(await run("apps", "mute", "wep")).toMatchObject({
      code: 4,
      err: expect.stringContaining("did you mean web?"),
    });
    expect(await run("apps", "mute", "web", "--for", "1h")).toMatchObject({ code: 0 });
    expect(await run("apps", "show", "web")).toMatchObject({
      code: 1,
      out: expect.stringMatching(/web exits with 3[^]*\nmuted /),
    });
    expect(await run("apps", "unmute", "web")).toMatchObject({ code: 0 });
    rmSync(broken);
    await all(0, "running");
  },
);
