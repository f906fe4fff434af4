/** Images as builders write them, through `image import` and a Compose project with a volume. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { buildImage } from "@revoada/harness/machines";
import { describe, expect, test } from "vitest";
import { builtImages, imageFolder } from "../images/built-images.ts";
import { machine, obstacle, project, server, sharesComposeMachine } from "./compose-machine.ts";

describe.skipIf(obstacle !== undefined || !builtImages.every(existsSync))("a service", { concurrent: true }, () => {
  sharesComposeMachine();

  test("starts from an image of 127 layers, which fills its volume and names its user", async () => {
    const { sh, write } = project("layers");
    buildImage(join(machine.directory, "layers/image.tar"), { name: "layers:127", layerCount: 127 });
    const web = server(":", { image: "layers:127", user: "nobody", volumes: ["files:/layers"] });
    write({ web }, { volumes: { files: {} } });
    await sh("revoada image import image.tar; revoada compose up");
    const script = "id -u; ls /layers | wc -l; ls /layers/127; test ! -e /deleted";
    expect(await sh(`revoada compose exec -T web sh -ec '${script}'`)).toBe("65534\n109\n/layers/127\n");
  });

  test("starts from BuildKit's index of two architectures, gets healthy, and stops at the image's signal", async () => {
    const { sh, write } = project("built");
    const db = {
      image: "postgres:17",
      environment: { POSTGRES_PASSWORD: "secret" },
      volumes: ["data:/var/lib/postgresql/data"],
    };
    write({ db }, { volumes: { data: {} } });
    await sh(`revoada image import ${join(imageFolder, "postgres-17.tar")}; revoada compose up`);
    const sql = (text: string) => sh(`revoada compose exec -T --user postgres db psql -Atc '${text}'`);
    await sql("create table rows as select 7");
    // At SIGTERM, PostgreSQL would wait for this client until it is killed, and then need a recovery.
    await sh("revoada compose exec --detach db psql -U postgres -c 'select pg_sleep(600)'");
    await eventually(async () => expect(await sql("select wait_event from pg_stat_activity")).toContain("PgSleep"));
    await sh("revoada compose restart");
    expect(await sql("table rows")).toBe("7\n");
    expect(await sh("revoada compose logs db")).toContain("database system was shut down at");
  });
});
