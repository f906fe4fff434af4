import { statfs } from "node:fs/promises";
import {
  InvalidValueError,
  type NodeService,
  type ServiceHost,
  type ServiceInstance,
  type ServiceKey,
  serviceKey,
} from "@revoada/fabric";
import { auditFields, FieldReader, messageOf, sleep } from "@revoada/fabric/util";

type Needs = Pick<ServiceHost, "clock" | "signal">;

/** The last measurement, for other services and for `node.service(diskWatchKey)`. */
export const diskWatchKey: ServiceKey<{ freePercent(): number }> = serviceKey("disk-watch");

async function measure(path: string): Promise<number> {
  const { bavail, blocks } = await statfs(path);
  return Math.floor((100 * bavail) / blocks);
}

function diskWatch(path: string, minPercent: number): ServiceInstance<Needs> {
  let freePercent = 0;
  let failure: string | undefined;
  const keepMeasuring = async (host: Needs): Promise<void> => {
    while (!host.signal.aborted) {
      await sleep(10_000, host);
      try {
        freePercent = await measure(path);
        failure = undefined;
      } catch (error) {
        failure = messageOf(error);
      }
    }
  };
  return {
    async start(host) {
      freePercent = await measure(path);
      void keepMeasuring(host);
    },
    offers: [diskWatchKey.offer({ freePercent: () => freePercent })],
    status: () => ({ summary: `${freePercent} % of ${path} is free`, details: { freePercent, minPercent } }),
    problems() {
      if (failure === undefined && freePercent >= minPercent) return [];
      const message = failure ?? `less than ${minPercent} % of ${path} is free. Delete files there`;
      return [{ subject: "disk-watch", message, failsHealth: true }];
    },
    methods: [
      {
        name: "disk-watch.limit",
        summary: "set the free share below which health fails, until the next start: percent:=NUMBER",
        audit: { input: auditFields("percent") },
        answer(parameters) {
          const fields = new FieldReader(parameters ?? {}, "limit");
          const percent = fields.number("percent");
          fields.finish();
          if (percent < 0 || percent > 100) throw new InvalidValueError("limit.percent", percent, "0 to 100");
          minPercent = percent;
          return { freePercent, minPercent };
        },
      },
    ],
  };
}

/** Watches the free space of the folder `path`. The daemon calls this with the settings of the entry that names the package. */
export function nodeService(settings: Readonly<Record<string, unknown>>): NodeService<Needs> {
  const fields = new FieldReader(settings, "disk-watch");
  const path = fields.string("path", { maxLength: 4096 });
  fields.finish();
  return { name: "disk-watch", create: () => diskWatch(path, 10) };
}
