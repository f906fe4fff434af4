/** On a suspended Job: the cluster resumes it this many seconds after its creation, and removes the annotation. */
export const resumeAfterAnnotation: string = "revoada.dev/resume-after-seconds";
