/** Projects are named after their directories, and many of those are called "docker". This tells such apps apart. */
import type { KubernetesObject } from "@revoada/workload/objects";
import type { ComposeProject } from "../../types.ts";
import { refusal } from "../refusal.ts";

/** On the record: the directory and the repositories of the last `up`. */
export const directoryAnnotation = "compose.revoada.dev/directory";
const imagesAnnotation = "compose.revoada.dev/images";
/** Two apps that share only these are not the same. */
const commonImage =
  /(^|\/)(postgres|mysql|mariadb|mongo|redis|valkey|memcached|rabbitmq|nginx|caddy|traefik|alpine|busybox)$/;

interface Config {
  readonly services?: Readonly<Record<string, { readonly image?: string }>>;
}

export function repositoryOf(image = ""): string {
  return image.replace(/[:@][^/]*$/, "");
}

function repositoriesOf({ config }: ComposeProject): readonly string[] {
  return [...new Set(Object.values((config as Config).services ?? {}).map(({ image }) => repositoryOf(image)))];
}

export function withOrigin(record: KubernetesObject, project: ComposeProject): KubernetesObject {
  const annotations = { [directoryAnnotation]: project.directory, [imagesAnnotation]: repositoriesOf(project).join() };
  return { ...record, metadata: { ...record.metadata, annotations } };
}

/** Throws `COMPOSE_REFUSED` if the last `up` came from another directory and ran other images. */
export function checkOrigin(record: KubernetesObject | undefined, project: ComposeProject, remedy: string): void {
  const { [directoryAnnotation]: directory, [imagesAnnotation]: images = "" } = record?.metadata.annotations ?? {};
  if (directory === undefined || directory === project.directory) return;
  const earlier = images.split(",");
  const distinctive = earlier.filter((image) => !commonImage.test(image));
  if (repositoriesOf(project).some((image) => (distinctive.length > 0 ? distinctive : earlier).includes(image))) return;
  throw refusal(
    `the cluster's project of this name is another app: ${earlier.join(", ")} from ${directory}. ${remedy}`,
  );
}
