import type { NodeService } from "../service.ts";
import { clockService } from "./clocks.ts";
import { diskService } from "./disk/service.ts";
import { failingFacesService } from "./failing-faces.ts";
import { failingTasksService } from "./failing-tasks.ts";
import { healthChecksService } from "./health-checks.ts";
import { lostKeysService } from "./lost-keys.ts";
import { voterPathsService } from "./voter-paths.ts";

/** The services with which the host watches its own health. */
export function ownServices(): readonly NodeService[] {
  return [
    voterPathsService(),
    diskService(),
    failingTasksService(),
    failingFacesService(),
    clockService(),
    healthChecksService(),
    lostKeysService(),
  ];
}
