/** Data on its way into a project and out again. The round trip with a real Docker is in the bench. */
import { eventually } from "@revoada/harness";
import { describe, expect, test, vi } from "vitest";
import { obstacle, project, server, sharesComposeMachine } from "./compose-machine.ts";

vi.setConfig({ maxConcurrency: 8 });

/** A tree with other owners, a link of each kind, an old time and an odd name. */
const makeTree = (path: string) => `mkdir -p ${path}/sub; echo rows >${path}/sub/rows; ln ${path}/sub/rows ${path}/twin
  ln -s /etc/passwd ${path}/link; echo odd >"${path}/it's odd"; chown -hR 999:33 ${path}; chmod 2750 ${path}
  chmod 640 ${path}/twin; touch -d @1000000000 ${path}/twin`;
const describeTree = (path: string) =>
  `cd ${path}; stat -c "%u:%g:%a" .; stat -c "%u:%g:%a:%h:%Y" sub/rows; readlink link; cat it*; ls -A`;
const tree = "999:33:2750\n999:33:640:2:1000000000\n/etc/passwd\nodd\nit's odd\nlink\nsub\ntwin\n";
const inside = (script: string, service = "app") => `revoada compose exec -T ${service} sh -ec '${script}'`;
const withoutChown = "setpriv --bounding-set -chown --inh-caps -chown";

describe.skipIf(obstacle !== undefined)("the data of a Compose project", { concurrent: true, timeout: 300_000 }, () => {
  sharesComposeMachine();

  test("an export has every kind of volume with its owners, and fills a new project, also from archives", async () => {
    const { sh, write } = project("origin");
    const volumes = ["rows:/rows", "apart:/apart", "/cache", "./data:/data", "./data/sub:/part", "./app.ini:/app.ini"];
    const define = (into: typeof write) =>
      into(
        { app: server(":", { volumes: [...volumes, "/tmp:/host"] }) },
        { volumes: { rows: {}, apart: { "x-revoada": { size: "1Gi" } } } },
      );
    define(write);
    await sh(`${makeTree("data")}; ${makeTree("seed")}; tar -cf seed.tar -C seed .; echo a >app.ini
      revoada compose up --volume rows:from=seed --volume apart:from=seed.tar
      ${inside("echo cached >/cache/file; echo b >>/app.ini")}`);
    expect(await sh("revoada compose export seed", 2)).toContain("it is not empty");
    expect(await sh("revoada compose export out")).toMatch(/app: stopping[^]*app: running[^]*left out: \/tmp, /);
    for (const path of ["volumes/rows", "volumes/apart", "binds/data"])
      expect(await sh(describeTree(`out/${path}`))).toBe(tree);
    expect(await sh("stat -c %u out/volumes/rows/link")).toBe("999\n");
    expect(await sh("mkdir -p killed/incomplete; revoada compose export killed", 2)).toContain("unfinished export");
    expect(await sh("revoada compose stop; revoada compose export again")).toContain("Still stopped: app.");
    await sh(
      `revoada compose down; cd /; ${withoutChown} revoada compose -p origin export ~/packed; ls ~/packed/volumes/rows.tar`,
    );

    const fill = async (name: string, from: string): Promise<void> => {
      const copy = project(name);
      define(copy.write);
      await copy.sh(`echo a >app.ini; revoada compose up --from ${from}`);
      for (const path of ["/rows", "/apart", "/data"]) expect(await copy.sh(inside(describeTree(path)))).toBe(tree);
      expect(await copy.sh(inside("cat /cache/file /app.ini /part/rows"))).toBe("cached\na\nb\nrows\n");
    };
    await Promise.all([fill("unpacked", "../origin/out"), fill("archived", "../packed")]);
    expect(await sh("revoada compose up --from out", 2)).toContain("which an import never replaces");
    await sh("revoada compose down --purge -y; revoada compose up --from out");
    expect(await sh(inside("cat /cache/file /app.ini"))).toBe("cached\na\nb\n");
  });

  test("extended attributes, ACLs and capabilities pass an import, cp and an export, with BusyBox's tar in the image", async () => {
    const { sh, write } = project("attributes");
    const dump = (path: string) =>
      sh(`cd ${path}; getfattr -d -m '^(user|system|security.cap)' -e hex . sub sub/rows "it's odd"`);
    write({ app: server(":", { volumes: ["./data:/data", "rows:/rows"] }) }, { volumes: { rows: {} } });
    await sh(`${makeTree("data")}; setfattr -n user.note -v 0x000aff data data/sub/rows; setfattr -n user.empty data/twin
      setfacl -m u:7:r data/twin; setfacl -d -m g:8:rx data/sub; setcap cap_net_raw+ep data/it*; tar --xattrs -czf seed.tar -C data .
      revoada compose up --volume rows:from=seed.tar
      revoada compose cp data app:/rows/copy; revoada compose cp data/it* 'app:/rows/a&b'
      revoada compose cp -a app:/data back; revoada compose export out`);
    const expected = await dump("data");
    expect(expected).toMatch(/posix_acl_default[^]*posix_acl_access[^]*security\.capability/);
    for (const path of ["out/binds/data", "out/volumes/rows", "out/volumes/rows/copy", "back"])
      expect(await dump(path), path).toBe(expected);
    expect(await sh("getcap out/volumes/rows/a?b")).toContain("a&b cap_net_raw=ep");
    expect(await sh("revoada compose cp data app:/tmp", 1)).toContain("file capabilities would be lost");
  });

  test("an export is of one instant, and leaves nothing but a running app after a full disk or an interrupt", async () => {
    const { sh, start, write } = project("busy");
    const count =
      "(while :; do echo >>/one/n; echo >>/two/n; sleep 0.05; done) & head -c 3000000 /dev/urandom >/one/large";
    write({ app: server(count, { volumes: ["/one", "/two"] }) });
    await sh("revoada compose up; revoada compose export out");
    const [one = 0, two = 0] = (await sh("stat -c %s out/anonymous/*/n")).split("\n").map(Number);
    expect(one).toBeGreaterThan(0);
    expect([0, 1]).toContain(one - two);

    await sh("mkdir small; mount -t tmpfs -o size=1m small small");
    expect(await sh("revoada compose export small", 1)).toMatch(/COMPOSE_EXPORT_FAILED.*is full/);
    expect(await sh("ls -A small; umount small")).toBe("");
    await eventually(() => sh(inside("true")));

    const interrupted = start("echo $$ >pid; exec revoada compose export cut");
    await eventually(() => expect(interrupted.output).toContain("stopping"));
    await sh("kill -INT $(cat pid)");
    expect(await interrupted.code).toBe(130);
    await sh("test ! -e cut");
    await eventually(() => sh(inside("true")));
  });

  test("a large read-only directory and file follow edits, also after the claim has gone back in time", async () => {
    const { sh, write, pods } = project("site");
    write({ app: server(":", { volumes: ["./www:/www:ro", "./model:/model:ro", "/www/uploads"] }) });
    const read = () => sh(inside("ls /www; cat /www/page; wc -c </model"));
    await sh("mkdir www; echo 1 >www/page; touch www/gone; echo small >model; revoada compose up");
    await sh("head -c 3000000 /dev/urandom >www/large; head -c 800000 /dev/zero >model; revoada compose up");
    const before = await pods();
    expect(await sh("touch www/page; revoada compose up")).not.toContain("sending");
    expect(await pods()).toEqual(before);

    const home = `$(echo $(k get pv $(k get pvc data -o jsonpath={.spec.volumeName}) -o jsonpath={..path})/followed/www-*)`;
    await sh(`cp -a ${home} snapshot; echo 2 >www/page; rm www/gone; echo >>model`);
    expect(await sh("revoada compose up --dry-run")).toMatch(/volume \.\/www +update/);
    expect(await sh("revoada compose up")).toContain("./www: sending 2 B of 2.9 MiB");
    const edited = "large\npage\nuploads\n2\n800001\n";
    expect(await read()).toBe(edited);
    expect(await sh(`ls ${home} | wc -l`), "old versions").toBe("2\n");

    await sh(
      `home=${home}; rm -r $home; mv snapshot $home; k delete pods --all; k wait --for condition=Ready pods --all`,
    );
    expect(await sh(inside("cat /www/page"))).toBe("1\n");
    await sh("revoada compose up");
    expect(await read()).toBe(edited);
    expect(await sh("rm -r www; revoada compose up --force-recreate")).toContain("the cluster keeps its copy");
    expect(await read()).toBe(edited);
  });

  test("an earlier release's import of a large directory is followed, unless the app has written to it", async () => {
    const { sh, write } = project("frozen");
    const mounts = (mode: string) => ({ app: server(":", { volumes: [`./www:/www:${mode}`, `./db:/db:${mode}`] }) });
    write(mounts("rw"));
    await sh(`mkdir www db; echo 1 | tee www/page >db/rows; head -c 900000 /dev/zero >www/large; touch -d @1000000000 */*
      revoada compose up; ${inside("echo new >db/rows")}; echo 2 >www/page
      k patch configmap revoada-compose --type json -p '[{"op": "remove", "path": "/data/written"}]'`);
    write(mounts("ro"));
    expect(await sh("revoada compose up", 1)).toContain("./rows was written in the cluster's copy");
    expect(await sh("revoada compose up --volume ./db:content=import")).toContain("./www: sending 2 B");
    expect(await sh(inside("cat /www/page /db/rows; wc -c </www/large"))).toBe("2\nnew\n900000\n");
  });
});
