/** What `up` adds to a translated pod template. Later runs must keep it, or the service would restart to lose it. */
import type { Container } from "@revoada/workload/internal/objects";
import { isLoginName } from "../../names.ts";
import { annotationOf, containersIn, withTemplate, type Workload } from "./workloads.ts";

/** When the pods were last replaced although the file had not changed. */
const recreatedAnnotation = "compose.revoada.dev/recreated";
/** When `up` last started a service that had ended. Unlike the above, this restarts no other service. */
const startedAnnotation = "compose.revoada.dev/started";
/** With a container's name: its image in the file, to which `--pull always` has added a digest. */
const tagPrefix = "tag.compose.revoada.dev/";

export function recreated(workload: Workload, time: string = new Date().toISOString()): Workload {
  return withTemplate(workload, {}, { [recreatedAnnotation]: time });
}

export function startedAgain(workload: Workload, time: string = new Date().toISOString()): Workload {
  return withTemplate(workload, {}, { [startedAnnotation]: time });
}

export function isRecreated(live: Workload, next: Workload): boolean {
  return annotationOf(live, recreatedAnnotation) !== annotationOf(next, recreatedAnnotation);
}

/** The name of the image in the Compose file. */
export function tagOf(workload: Workload, { name, image = "" }: Container): string {
  return annotationOf(workload, tagPrefix + name) ?? image;
}

export function pinned(workload: Workload, container: Container, image: string): Workload {
  const containers = containersIn(workload).map((one) => (one.name === container.name ? { ...one, image } : one));
  return withTemplate(workload, { containers }, { [tagPrefix + container.name]: tagOf(workload, container) });
}

export function withLogin(workload: Workload, name: string): Workload {
  const { imagePullSecrets: present = [] } = workload.spec.template.spec;
  if (present.some((secret) => secret.name === name)) return workload;
  return withTemplate(workload, { imagePullSecrets: [...present, { name }] });
}

export function withAdditionsOf(live: Workload, wanted: Workload): Workload {
  const time = annotationOf(live, recreatedAnnotation);
  let workload = time === undefined ? wanted : recreated(wanted, time);
  const startTime = annotationOf(live, startedAnnotation);
  if (startTime !== undefined) workload = startedAgain(workload, startTime);
  for (const container of containersIn(wanted)) {
    const image = containersIn(live).find(({ name }) => name === container.name)?.image;
    if (image !== undefined && annotationOf(live, tagPrefix + container.name) === container.image)
      workload = pinned(workload, container, image);
  }
  for (const { name = "" } of live.spec.template.spec.imagePullSecrets ?? [])
    if (isLoginName(name)) workload = withLogin(workload, name);
  return workload;
}
