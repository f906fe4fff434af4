/** The client of a Kubernetes API, for the command line and for federations. */
export { type ApiTarget, KubernetesApi, readAnswer, statusMessageOf } from "./api.ts";
