/**
 * The gossip keys under which a node reports its problems, which needs neither a disk nor a quorum. The value is a message; an empty one means no
 * problem.
 */
export const nodeProblemKeys: {
  /** The node cannot start pods. Those that run stay. */
  readonly notReady: string;
  /** The node is low on disk space or inodes. */
  readonly diskPressure: string;
  /** The node is low on memory. */
  readonly memoryPressure: string;
} = { notReady: "pods.not-ready", diskPressure: "pods.disk-pressure", memoryPressure: "pods.memory-pressure" };

/** The gossip key that limits `notReady` to the pods of one runtime, such as `cri`. Empty: all pods. */
export const notReadyRuntimeKey: string = "pods.not-ready-runtime";

/** The condition of a pod whose latest start failed because of its node. It exists only while it is true. */
export const startBlockedCondition: string = "revoada.dev/StartBlocked";

/** The `NoSchedule` taint of a node under memory pressure. It keeps only `BestEffort` pods away. */
export const memoryPressureTaint: string = "node.kubernetes.io/memory-pressure";

/** The `NoSchedule` taint of a node under disk pressure. */
export const diskPressureTaint: string = "node.kubernetes.io/disk-pressure";

/** The `NoSchedule` taint of a live node that cannot start pods. With a value, it keeps only the pods of that runtime away. */
export const notReadyTaint: string = "node.kubernetes.io/not-ready";

/** The taint of a lost node. Tolerations count from its `timeAdded`. */
export const unreachableTaint: string = "node.kubernetes.io/unreachable";

/** What a node gossips as `notReady` while it stops its pods for a reboot. */
export const shuttingDown = "the machine is shutting down";
