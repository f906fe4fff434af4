import { execFileSync, spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { temporaryDirectory } from "./helpers.ts";

const canMount = spawnSync("unshare", ["--mount", "mount", "-t", "tmpfs", "none", "/mnt"]).status === 0;

test.skipIf(!canMount).each(["-t tmpfs none", "--bind data"])(
  "[needs root] an empty mount point does not pass for the disk of mount %s",
  (source) => {
    const script = `
    import { execSync } from "node:child_process";
    import { whyDiskMissing } from "${new URL("../src/pods/volume-disk.ts", import.meta.url).href}";
    const volume = { metadata: { name: "db" }, spec: { local: { path: "disk" } } };
    const mount = "mkdir -p data disk; mount ${source} disk";
    for (const step of [mount, "umount disk", mount, "umount disk; touch disk/copied"]) {
      execSync(step);
      console.log((await whyDiskMissing(volume, "disk", "marks")) ?? "starts");
    }`;
    const words = ["--mount", process.execPath, "--conditions=@revoada/source", "--input-type=module", "-"];
    const output = execFileSync("unshare", words, { cwd: temporaryDirectory(), input: script, encoding: "utf8" });
    expect(output).toMatch(/^starts\nnothing is mounted at .*\nstarts\nstarts\n$/);
  },
);
