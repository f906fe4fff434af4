/** The types of autoscaling/v2 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const autoscalingV2: string = String.raw`
ContainerResourceMetricSource
 name 1 string required
 target 2 MetricTarget required
 container 3 string required
ContainerResourceMetricStatus
 name 1 string always
 current 2 MetricValueStatus always
 container 3 string always
CrossVersionObjectReference
 kind 1 string required
 name 2 string required
 apiVersion 3 string
ExternalMetricSource
 metric 1 MetricIdentifier required
 target 2 MetricTarget required
ExternalMetricStatus
 metric 1 MetricIdentifier always
 current 2 MetricValueStatus always
HPAScalingPolicy
 type 1 string required
 value 2 int32 required
 periodSeconds 3 int32 required
HPAScalingRules
 stabilizationWindowSeconds 3 *int32
 selectPolicy 1 *string
 policies 2 []HPAScalingPolicy atomic
 tolerance 4 *Quantity
HorizontalPodAutoscaler object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 HorizontalPodAutoscalerSpec always
 status 3 HorizontalPodAutoscalerStatus always
HorizontalPodAutoscalerBehavior
 scaleUp 1 *HPAScalingRules
 scaleDown 2 *HPAScalingRules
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
 metrics 4 []MetricSpec atomic
 behavior 5 *HorizontalPodAutoscalerBehavior
HorizontalPodAutoscalerStatus
 observedGeneration 1 *int64
 lastScaleTime 2 *Time
 currentReplicas 3 int32
 desiredReplicas 4 int32 always
 currentMetrics 5 []MetricStatus always atomic
 conditions 6 []HorizontalPodAutoscalerCondition map(type) merge(type)
MetricIdentifier
 name 1 string required
 selector 2 *meta.v1.LabelSelector
MetricSpec
 type 1 string required
 object 2 *ObjectMetricSource
 pods 3 *PodsMetricSource
 resource 4 *ResourceMetricSource
 containerResource 7 *ContainerResourceMetricSource
 external 5 *ExternalMetricSource
MetricStatus
 type 1 string always
 object 2 *ObjectMetricStatus
 pods 3 *PodsMetricStatus
 resource 4 *ResourceMetricStatus
 containerResource 7 *ContainerResourceMetricStatus
 external 5 *ExternalMetricStatus
MetricTarget
 type 1 string required
 value 2 *Quantity
 averageValue 3 *Quantity
 averageUtilization 4 *int32
MetricValueStatus
 value 1 *Quantity
 averageValue 2 *Quantity
 averageUtilization 3 *int32
ObjectMetricSource
 describedObject 1 CrossVersionObjectReference required
 target 2 MetricTarget required
 metric 3 MetricIdentifier required
ObjectMetricStatus
 metric 1 MetricIdentifier always
 current 2 MetricValueStatus always
 describedObject 3 CrossVersionObjectReference always
PodsMetricSource
 metric 1 MetricIdentifier required
 target 2 MetricTarget required
PodsMetricStatus
 metric 1 MetricIdentifier always
 current 2 MetricValueStatus always
ResourceMetricSource
 name 1 string required
 target 2 MetricTarget required
ResourceMetricStatus
 name 1 string always
 current 2 MetricValueStatus always
`;
