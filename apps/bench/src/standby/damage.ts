/** Damages a file in one pool, and checks that the next verification finds it and that it is repaired. */
import { createHash, randomBytes, randomUUID } from "node:crypto";
import { open, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Server } from "../volumes/server.ts";
import type { StandbyCluster } from "./cluster.ts";
import type { DamageKind } from "./plan.ts";
import { imagesOf } from "./pools.ts";

export const claim = "data-db-0";

/** Passes a send stream on with its argument in capitals. The CRC-32C of each command stays valid, as after a bug in `btrfs send`. */
const alterStream = `$| = 1; read(STDIN, my $start, 17); print $start;
  while (read(STDIN, my $head, 10) == 10) {
    read(STDIN, my $body, unpack("V", $head));
    if ($body =~ s/$ARGV[0]/uc $&/e) {
      my $crc = 0; substr($head, 6) = pack("V", 0);
      for my $byte (unpack("C*", $head . $body)) { $crc ^= $byte; $crc = ($crc >> 1) ^ ($crc & 1 ? 0x82f63b78 : 0) for 1 .. 8 }
      substr($head, 6) = pack("V", $crc);
    }
    print $head, $body;
  }`;

/** Until it is disposed of, the machine's `btrfs receive` gets streams in which `marker` is altered. */
async function alterStreams(server: Server, marker: string): Promise<AsyncDisposable> {
  const program = (await server.run("sh", "-c", "PATH=/usr/sbin:/usr/bin:/sbin:/bin command -v btrfs")).trim();
  const real = join(server.directory, "btrfs");
  const wrapper = join(server.directory, "altering-btrfs");
  const script = `case "$*" in *receive*) perl -e '${alterStream}' ${marker} | '${real}' "$@";; *) exec '${real}' "$@";; esac`;
  await writeFile(wrapper, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  await server.run("sh", "-ec", 'cp -f "$0" "$1"; mount --bind "$2" "$0"', program, real, wrapper);
  return {
    [Symbol.asyncDispose]: async () => {
      await server.run("umount", "--lazy", program);
    },
  };
}

/** Changes a byte of the first block of the machine's pool that has `marker`. */
async function damageBlock(server: Server, marker: Buffer): Promise<void> {
  const chunk = Buffer.alloc(4 * 2 ** 20);
  await using image = await open(imagesOf(server)[0] ?? "", "r+");
  for (let offset = 0; (await image.read(chunk, 0, chunk.length, offset)).bytesRead > 0; offset += chunk.length) {
    const index = chunk.indexOf(marker);
    if (index < 0) continue;
    await image.write("?", offset + index);
    return await image.sync();
  }
  throw new Error(`the pool of ${server.name} lacks the block to damage`);
}

function inVolume(server: Server, script: string, ...words: readonly string[]): Promise<string> {
  return server.run("sh", "-ec", `cd "$0"/standby/pools/*/live-*; ${script}`, server.dataDirectory, ...words);
}

/** Waits until a verification finds all pools sound. */
export async function untilSound(cluster: StandbyCluster): Promise<void> {
  await cluster.until("sound pools", () => cluster.servers[0].revoada("volume", "verify", claim));
}

/** How often the nodes have logged damage. */
export async function countLoggedDamage({ servers }: StandbyCluster): Promise<number> {
  const logs = await Promise.all(servers.map(({ directory }) => readFile(join(directory, "revoada.log"), "utf8")));
  return logs.join("").split("a pool is damaged").length - 1;
}

/** Throws unless the damage is found and repaired. `home` is the primary. */
export async function playDamage(
  cluster: StandbyCluster,
  kind: DamageKind,
  home: Server,
  standby: Server,
): Promise<void> {
  const victim = kind === "damaged primary" ? home : standby;
  const name = `probe-${randomUUID()}`;
  const marker = `marker-${randomUUID()}`;
  const contents = Buffer.concat([Buffer.from(marker), randomBytes(2 ** 18)]);
  const source = join(home.directory, "probe");
  await writeFile(source, contents);
  {
    await using _altering = kind === "altered stream" ? await alterStreams(victim, marker) : undefined;
    await inVolume(home, 'cp "$1" "$2"; sync -f .', source, name);
    await cluster.untilCopied();
  }
  if (kind !== "altered stream") await damageBlock(victim, Buffer.from(marker));
  const verdict = await home.run(
    "sh",
    "-c",
    '"$@" 2>&1 || true',
    "sh",
    ...home.program,
    "volume",
    "verify",
    claim,
    "--data-dir",
    home.dataDirectory,
  );
  const found = verdict.split("\n").filter((line) => line.includes(": damaged: "));
  if (found.length !== 1 || !new RegExp(`node ${victim.name}: .*${name}`).test(found.join("")))
    throw new Error(`the verification should have found ${name} on ${victim.name}, and nothing else:\n${verdict}`);
  await cluster.until("the repair", async () => (await cluster.claims())[0]?.damagedOn?.length === 0);
  const primary = cluster.named((await cluster.claims())[0]?.node);
  const digest = await inVolume(primary, 'sha256sum "$1"', name);
  if (!digest.startsWith(createHash("sha256").update(contents).digest("hex")))
    throw new Error(`${name} is altered on ${primary.name}`);
}
