/** Builds the images of the guides with Debian 13's Docker and BuildKit, in a guest without a network. Does nothing if they are up to date. */
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathOf } from "@revoada/harness";
import { DebianGuest, guestFiles } from "@revoada/harness/machines";
import { guideImages, imageFolder } from "./built-images.ts";

const buildTimeoutMs = 600_000;
const programs = guideImages.map(({ program }) => program).filter(Boolean);

/** Only with containerd's store of images can Docker write an index and attestations. */
const startDocker = `mkdir -p /etc/docker
  echo '{"features": {"containerd-snapshotter": true}, "bridge": "none", "iptables": false}' >/etc/docker/daemon.json
  apt-get -qq update; DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends docker.io docker-cli docker-buildx`;

async function build(work: string): Promise<void> {
  const context = join(work, "shared/context");
  cpSync(import.meta.dirname, context, { recursive: true });
  cpSync(join(guestFiles, "trixie/base.tar"), join(context, "base.tar"));
  for (const program of programs) cpSync(pathOf(program), join(context, `${program}.bin`), { dereference: true });
  mkdirSync(join(work, "shared/images"));
  const guest = new DebianGuest("builder", join(work, "guest"), join(work, "shared"), { suite: "trixie" });
  try {
    await guest.powerOn(async () => {});
    await guest.run(startDocker, buildTimeoutMs);
    for (const { name, folder, file, program } of guideImages)
      await guest.run(
        `cd /mnt/context; docker buildx build --network none --platform linux/arm64,linux/amd64 --provenance mode=min \\
          --build-context mirror=/opt/guests/trixie/mirror --build-arg PROGRAM=${program}.bin --file ${folder}/Dockerfile \\
          --output type=oci,dest=../images/${file},name=docker.io/${name} .`,
        buildTimeoutMs,
      );
  } finally {
    await guest.powerOff();
  }
}

const inputs = [...programs.map(pathOf), join(guestFiles, "trixie/installed")];
const stamp = execFileSync("sh", ["-c", 'cat *.ts */* "$@" | sha256sum', "sh", ...inputs], {
  cwd: import.meta.dirname,
  encoding: "utf8",
});
const stampFile = join(imageFolder, "installed");
if (!existsSync(stampFile) || readFileSync(stampFile, "utf8") !== stamp) {
  // Beside the images, so that they can be moved there.
  const work = mkdtempSync(`${imageFolder}-`);
  try {
    await build(work);
    rmSync(imageFolder, { recursive: true, force: true });
    renameSync(join(work, "shared/images"), imageFolder);
    writeFileSync(stampFile, stamp);
  } finally {
    rmSync(work, { recursive: true });
  }
}
