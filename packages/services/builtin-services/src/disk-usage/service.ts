import type { NodeService } from "@revoada/fabric";
import { defineService } from "@revoada/service-kit";
import { diskUsage, formerPools } from "../methods.ts";
import type { DirectorySizes } from "./directory-sizes.ts";
import { usageCall } from "./node-usage.ts";

/** The service behind `revoada df`. It loads its code, and measures, only when it is asked. */
export function diskUsageService(): NodeService {
  return defineService("df", () => {
    let meter: Promise<DirectorySizes> | undefined;
    return {
      calls: [
        usageCall.handle(async (order, { host }) => {
          meter ??= import("./directory-sizes.ts").then((module) => new module.DirectorySizes(host));
          return (await import("./measure.ts")).measureNode(host, await meter, order);
        }),
      ],
      methods: [
        diskUsage.handle(async (_input, { host, signal }) =>
          (await import("./survey.ts")).surveyDisks({ ...host, signal }),
        ),
        formerPools.handle(async (_input, { host, signal }) =>
          (await import("./survey.ts")).surveyFormerPools({ ...host, signal }),
        ),
      ],
    };
  });
}
