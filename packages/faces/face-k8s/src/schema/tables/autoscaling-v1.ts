/** The types of autoscaling/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const autoscalingV1: string = String.raw`
ContainerResourceMetricSource
 name 1 string required
 targetAverageUtilization 2 *int32
 targetAverageValue 3 *Quantity
 container 5 string required
ContainerResourceMetricStatus
 name 1 string always
 currentAverageUtilization 2 *int32
 currentAverageValue 3 Quantity always
 container 4 string always
CrossVersionObjectReference atomic
 kind 1 string required
 name 2 string required
 apiVersion 3 string
ExternalMetricSource
 metricName 1 string required
 metricSelector 2 *meta.v1.LabelSelector
 targetValue 3 *Quantity
 targetAverageValue 4 *Quantity
ExternalMetricStatus
 metricName 1 string always
 metricSelector 2 *meta.v1.LabelSelector
 currentValue 3 Quantity always
 currentAverageValue 4 *Quantity
HorizontalPodAutoscaler object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 HorizontalPodAutoscalerSpec always
 status 3 HorizontalPodAutoscalerStatus always
HorizontalPodAutoscalerCondition
 type 1 string always
 status 2 string always
 lastTransitionTime 3 Time always
 reason 4 string
 message 5 string
 observedGeneration 6 *int64
HorizontalPodAutoscalerList object
 metadata 1 meta.v1.ListMeta always
 items 2 []HorizontalPodAutoscaler required
HorizontalPodAutoscalerSpec
 scaleTargetRef 1 CrossVersionObjectReference required
 minReplicas 2 *int32
 maxReplicas 3 int32 required
 targetCPUUtilizationPercentage 4 *int32
HorizontalPodAutoscalerStatus
 observedGeneration 1 *int64
 lastScaleTime 2 *Time
 currentReplicas 3 int32 always
 desiredReplicas 4 int32 always
 currentCPUUtilizationPercentage 5 *int32
MetricSourceType = ContainerResource|External|Object|Pods|Resource
MetricSpec
 type 1 MetricSourceType required
 object 2 *ObjectMetricSource
 pods 3 *PodsMetricSource
 resource 4 *ResourceMetricSource
 containerResource 7 *ContainerResourceMetricSource
 external 5 *ExternalMetricSource
MetricStatus
 type 1 MetricSourceType always
 object 2 *ObjectMetricStatus
 pods 3 *PodsMetricStatus
 resource 4 *ResourceMetricStatus
 containerResource 7 *ContainerResourceMetricStatus
 external 5 *ExternalMetricStatus
ObjectMetricSource
 target 1 CrossVersionObjectReference required
 metricName 2 string required
 targetValue 3 Quantity always
 selector 4 *meta.v1.LabelSelector
 averageValue 5 *Quantity
ObjectMetricStatus
 target 1 CrossVersionObjectReference always
 metricName 2 string always
 currentValue 3 Quantity always
 selector 4 *meta.v1.LabelSelector
 averageValue 5 *Quantity
PodsMetricSource
 metricName 1 string required
 targetAverageValue 2 Quantity required
 selector 3 *meta.v1.LabelSelector
PodsMetricStatus
 metricName 1 string always
 currentAverageValue 2 Quantity always
 selector 3 *meta.v1.LabelSelector
ResourceMetricSource
 name 1 string required
 targetAverageUtilization 2 *int32
 targetAverageValue 3 *Quantity
ResourceMetricStatus
 name 1 string always
 currentAverageUtilization 2 *int32
 currentAverageValue 3 Quantity always
Scale object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 ScaleSpec always
 status 3 ScaleStatus always
ScaleSpec
 replicas 1 int32 default=0
ScaleStatus
 replicas 1 int32 required
 selector 2 string
`;
