/** A copy is a namespace that was restored under another name, and cut off from everything else. */

/** On a copy's namespace, its objects and its pods: the name of the namespace that it was made from. */
export const copyLabel: string = "revoada.dev/copy-of";
/** The NetworkPolicy that cuts a copy off. */
export const copyPolicyName: string = "revoada-copy";
