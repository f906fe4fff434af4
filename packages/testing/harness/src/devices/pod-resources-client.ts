import { methodOf, resourcesSocketOf } from "@revoada/devices/internal/testing";
import { GrpcChannel } from "@revoada/utils/grpc";

/** Calls the pod resources API in a kubelet directory. Rejects with the node's message if it refuses. */
export async function askPodResources(
  root: string,
  method: "List" | "Get" | "GetAllocatableResources",
  request: object = {},
): Promise<object> {
  using channel = new GrpcChannel(resourcesSocketOf(root));
  const { message, value } = await channel.call(methodOf(method), request);
  if (value === undefined) throw new Error(message);
  return value;
}
