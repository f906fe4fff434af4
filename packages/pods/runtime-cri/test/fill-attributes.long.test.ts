import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { fillVolume } from "../src/docker/fill-volume.ts";

const canRun = process.getuid?.() === 0 && spawnSync("getfattr", ["--version"]).status === 0;
/** `cap_net_bind_service=ep`, and an ACL that lets the user 7 read. */
const capability = "0x0100000200040000000000000000000000000000";
const acl = "0x0200000001000700ffffffff020004000700000004000500ffffffff10000500ffffffff20000500ffffffff";

test.skipIf(!canRun)("a volume that is filled from an image keeps attributes, ACLs and capabilities", () => {
  using root = mkdtempDisposableSync(join(tmpdir(), "fill-"));
  const sh = (script: string): string => execFileSync("sh", ["-ec", script], { cwd: root.path, encoding: "latin1" });
  sh(String.raw`mkdir -p image/sub volume; cd image; odd=$(printf 'sub/a b\n\377\\'); echo text >"$odd"
    echo text >server; echo text >sub/plain; chown 5:6 . server; chmod 4755 server; ln server twin
    setfattr -n security.capability -v ${capability} server
    for path in . sub "$odd"; do setfattr -n user.note -v kept "$path"; setfattr -n system.posix_acl_access -v ${acl} "$path"; done
    for path in . sub; do setfattr -n system.posix_acl_default -v ${acl} $path; done
    find . -mindepth 1 -exec touch -d @1000000 {} +`);
  fillVolume(join(root.path, "image"), join(root.path, "volume"));
  const listing = (top: string): string =>
    sh(`cd ${top}; find . -print0 | sort -z | xargs -0 getfattr -d -m - -e hex
      find . -mindepth 1 -printf '%p %m %U:%G %Ts\\n' | sort; stat -c '%a %u:%g' .; cat server twin sub/*`);
  expect(listing("volume")).toContain(`security.capability=${capability}`);
  expect(listing("volume")).toBe(listing("image"));
});
