/** The types of metrics/v1beta1, written by hand: they are served beside the API, not by it. */
export const metricsV1BETA1: string = String.raw`
ContainerMetrics
 name 1 string required
 usage 2 {}Quantity required
NodeMetrics object
 metadata 1 meta.v1.ObjectMeta always
 timestamp 2 Time required
 window 3 Duration required
 usage 4 {}Quantity required
NodeMetricsList object
 metadata 1 meta.v1.ListMeta always
 items 2 []NodeMetrics required
PodMetrics object
 metadata 1 meta.v1.ObjectMeta always
 timestamp 2 Time required
 window 3 Duration required
 containers 4 []ContainerMetrics required atomic
PodMetricsList object
 metadata 1 meta.v1.ListMeta always
 items 2 []PodMetrics required
`;
