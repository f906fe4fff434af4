import { statfs } from "node:fs/promises";
import { type NodeService, type ServiceKey, serviceKey } from "@revoada/fabric";
import { FieldReader, messageOf, sleep } from "@revoada/fabric/util";
import { defineCommand, defineService, type ServiceDefinition } from "@revoada/service-kit";

/** The last measurement, for other services and for `node.service(diskWatchKey)`. */
export const diskWatchKey: ServiceKey<{ freePercent(): number }> = serviceKey("disk-watch");

const setLimit = defineCommand({
  name: "disk-watch.limit",
  summary: "set the free share below which health fails, until the next start: percent:=NUMBER",
  input: (v) => v.strictObject({ percent: v.pipe(v.number(), v.minValue(0), v.maxValue(100)) }),
  audit: ["percent"],
});

function diskWatch(path: string, minPercent: number): ServiceDefinition {
  let freePercent = 0;
  let failure: string | undefined;
  const measure = async (): Promise<void> => {
    const { bavail, blocks } = await statfs(path);
    freePercent = Math.floor((100 * bavail) / blocks);
  };
  return {
    start: measure,
    async run(host) {
      while (!host.signal.aborted) {
        await sleep(10_000, host);
        failure = await measure().then(() => undefined, messageOf);
      }
    },
    offers: [diskWatchKey.offer({ freePercent: () => freePercent })],
    status: () => ({ summary: `${freePercent} % of ${path} is free`, details: { freePercent, minPercent } }),
    problems() {
      if (failure === undefined && freePercent >= minPercent) return [];
      const message = failure ?? `less than ${minPercent} % of ${path} is free. Delete files there`;
      return [{ subject: "disk-watch", message, failsHealth: true }];
    },
    methods: [
      setLimit.handle(({ percent }) => {
        minPercent = percent;
        return { freePercent, minPercent };
      }),
    ],
  };
}

/** Watches the free space of the folder `path`. The daemon calls this with the settings of the entry that names the package. */
export function nodeService(settings: Readonly<Record<string, unknown>>): NodeService {
  const fields = new FieldReader(settings, "disk-watch");
  const path = fields.string("path", { maxLength: 4096 });
  fields.finish();
  return defineService("disk-watch", () => diskWatch(path, 10));
}
