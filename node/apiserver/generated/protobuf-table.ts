// Field numbers of the binary form of Kubernetes 1.36 objects, made by test/generate/protobuf.ts; not edited by hand.
// A line is a message of the package above it: name, then number:json name:flags:type (m map, r repeated, z zero is absent);
// an empty name stands for fields that lie in the parent.

/** The table as text; node/apiserver/bodies/protobuf.ts parses it when the first binary body arrives. */
export const protobufTable = `
#k8s.io.api.admissionregistration.v1
ApplyConfiguration 1:expression:z:string
AuditAnnotation 1:key::string 2:valueExpression::string
ExpressionWarning 2:fieldRef::string 3:warning::string
JSONPatch 1:expression:z:string
MatchCondition 1:name::string 2:expression::string
MatchResources 1:namespaceSelector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 2:objectSelector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 3:resourceRules:r:.NamedRuleWithOperations 4:excludeResourceRules:r:.NamedRuleWithOperations 7:matchPolicy::string
MutatingAdmissionPolicy 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.MutatingAdmissionPolicySpec
MutatingAdmissionPolicyBinding 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.MutatingAdmissionPolicyBindingSpec
MutatingAdmissionPolicyBindingList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.MutatingAdmissionPolicyBinding
MutatingAdmissionPolicyBindingSpec 1:policyName:z:string 2:paramRef::.ParamRef 3:matchResources::.MatchResources
MutatingAdmissionPolicyList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.MutatingAdmissionPolicy
MutatingAdmissionPolicySpec 1:paramKind::.ParamKind 2:matchConstraints::.MatchResources 3:variables:r:.Variable 4:mutations:r:.Mutation 5:failurePolicy::string 6:matchConditions:r:.MatchCondition 7:reinvocationPolicy:z:string
MutatingWebhook 1:name::string 2:clientConfig::.WebhookClientConfig 3:rules:r:.RuleWithOperations 4:failurePolicy::string 9:matchPolicy::string 5:namespaceSelector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 11:objectSelector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 6:sideEffects::string 7:timeoutSeconds::int32 8:admissionReviewVersions:r:string 10:reinvocationPolicy::string 12:matchConditions:r:.MatchCondition
MutatingWebhookConfiguration 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:webhooks:r:.MutatingWebhook
MutatingWebhookConfigurationList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.MutatingWebhookConfiguration
Mutation 2:patchType::string 3:applyConfiguration::.ApplyConfiguration 4:jsonPatch::.JSONPatch
NamedRuleWithOperations 1:resourceNames:r:string 2:::.RuleWithOperations
ParamKind 1:apiVersion:z:string 2:kind:z:string
ParamRef 1:name:z:string 2:namespace:z:string 3:selector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 4:parameterNotFoundAction::string
Rule 1:apiGroups:r:string 2:apiVersions:r:string 3:resources:r:string 4:scope::string
RuleWithOperations 1:operations:r:string 2:::.Rule
ServiceReference 1:namespace::string 2:name::string 3:path::string 4:port::int32
TypeChecking 1:expressionWarnings:r:.ExpressionWarning
ValidatingAdmissionPolicy 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.ValidatingAdmissionPolicySpec 3:status::.ValidatingAdmissionPolicyStatus
ValidatingAdmissionPolicyBinding 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.ValidatingAdmissionPolicyBindingSpec
ValidatingAdmissionPolicyBindingList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.ValidatingAdmissionPolicyBinding
ValidatingAdmissionPolicyBindingSpec 1:policyName:z:string 2:paramRef::.ParamRef 3:matchResources::.MatchResources 4:validationActions:r:string
ValidatingAdmissionPolicyList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.ValidatingAdmissionPolicy
ValidatingAdmissionPolicySpec 1:paramKind::.ParamKind 2:matchConstraints::.MatchResources 3:validations:r:.Validation 4:failurePolicy::string 5:auditAnnotations:r:.AuditAnnotation 6:matchConditions:r:.MatchCondition 7:variables:r:.Variable
ValidatingAdmissionPolicyStatus 1:observedGeneration:z:int64 2:typeChecking::.TypeChecking 3:conditions:r:k8s.io.apimachinery.pkg.apis.meta.v1.Condition
ValidatingWebhook 1:name::string 2:clientConfig::.WebhookClientConfig 3:rules:r:.RuleWithOperations 4:failurePolicy::string 9:matchPolicy::string 5:namespaceSelector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 10:objectSelector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 6:sideEffects::string 7:timeoutSeconds::int32 8:admissionReviewVersions:r:string 11:matchConditions:r:.MatchCondition
ValidatingWebhookConfiguration 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:webhooks:r:.ValidatingWebhook
ValidatingWebhookConfigurationList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.ValidatingWebhookConfiguration
Validation 1:expression::string 2:message:z:string 3:reason::string 4:messageExpression:z:string
Variable 1:name::string 2:expression::string
WebhookClientConfig 3:url::string 1:service::.ServiceReference 2:caBundle:z:bytes
#k8s.io.api.apps.v1
ControllerRevision 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:data::k8s.io.apimachinery.pkg.runtime.RawExtension 3:revision::int64
ControllerRevisionList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.ControllerRevision
DaemonSet 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.DaemonSetSpec 3:status::.DaemonSetStatus
DaemonSetCondition 1:type::string 2:status::string 3:lastTransitionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 4:reason:z:string 5:message:z:string
DaemonSetList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.DaemonSet
DaemonSetSpec 1:selector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 2:template::k8s.io.api.core.v1.PodTemplateSpec 3:updateStrategy::.DaemonSetUpdateStrategy 4:minReadySeconds:z:int32 6:revisionHistoryLimit::int32
DaemonSetStatus 1:currentNumberScheduled::int32 2:numberMisscheduled::int32 3:desiredNumberScheduled::int32 4:numberReady::int32 5:observedGeneration:z:int64 6:updatedNumberScheduled:z:int32 7:numberAvailable:z:int32 8:numberUnavailable:z:int32 9:collisionCount::int32 10:conditions:r:.DaemonSetCondition
DaemonSetUpdateStrategy 1:type:z:string 2:rollingUpdate::.RollingUpdateDaemonSet
Deployment 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.DeploymentSpec 3:status::.DeploymentStatus
DeploymentCondition 1:type::string 2:status::string 6:lastUpdateTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 7:lastTransitionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 4:reason:z:string 5:message:z:string
DeploymentList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.Deployment
DeploymentSpec 1:replicas::int32 2:selector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 3:template::k8s.io.api.core.v1.PodTemplateSpec 4:strategy::.DeploymentStrategy 5:minReadySeconds:z:int32 6:revisionHistoryLimit::int32 7:paused:z:bool 9:progressDeadlineSeconds::int32
DeploymentStatus 1:observedGeneration:z:int64 2:replicas:z:int32 3:updatedReplicas:z:int32 7:readyReplicas:z:int32 4:availableReplicas:z:int32 5:unavailableReplicas:z:int32 9:terminatingReplicas::int32 6:conditions:r:.DeploymentCondition 8:collisionCount::int32
DeploymentStrategy 1:type:z:string 2:rollingUpdate::.RollingUpdateDeployment
ReplicaSet 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.ReplicaSetSpec 3:status::.ReplicaSetStatus
ReplicaSetCondition 1:type::string 2:status::string 3:lastTransitionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 4:reason:z:string 5:message:z:string
ReplicaSetList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.ReplicaSet
ReplicaSetSpec 1:replicas::int32 4:minReadySeconds:z:int32 2:selector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 3:template::k8s.io.api.core.v1.PodTemplateSpec
ReplicaSetStatus 1:replicas::int32 2:fullyLabeledReplicas:z:int32 4:readyReplicas:z:int32 5:availableReplicas:z:int32 7:terminatingReplicas::int32 3:observedGeneration:z:int64 6:conditions:r:.ReplicaSetCondition
RollingUpdateDaemonSet 1:maxUnavailable::k8s.io.apimachinery.pkg.util.intstr.IntOrString 2:maxSurge::k8s.io.apimachinery.pkg.util.intstr.IntOrString
RollingUpdateDeployment 1:maxUnavailable::k8s.io.apimachinery.pkg.util.intstr.IntOrString 2:maxSurge::k8s.io.apimachinery.pkg.util.intstr.IntOrString
RollingUpdateStatefulSetStrategy 1:partition::int32 2:maxUnavailable::k8s.io.apimachinery.pkg.util.intstr.IntOrString
StatefulSet 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.StatefulSetSpec 3:status::.StatefulSetStatus
StatefulSetCondition 1:type::string 2:status::string 3:lastTransitionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 4:reason:z:string 5:message:z:string
StatefulSetList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.StatefulSet
StatefulSetOrdinals 1:start::int32
StatefulSetPersistentVolumeClaimRetentionPolicy 1:whenDeleted:z:string 2:whenScaled:z:string
StatefulSetSpec 1:replicas::int32 2:selector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 3:template::k8s.io.api.core.v1.PodTemplateSpec 4:volumeClaimTemplates:r:k8s.io.api.core.v1.PersistentVolumeClaim 5:serviceName::string 6:podManagementPolicy:z:string 7:updateStrategy::.StatefulSetUpdateStrategy 8:revisionHistoryLimit::int32 9:minReadySeconds:z:int32 10:persistentVolumeClaimRetentionPolicy::.StatefulSetPersistentVolumeClaimRetentionPolicy 11:ordinals::.StatefulSetOrdinals
StatefulSetStatus 1:observedGeneration:z:int64 2:replicas::int32 3:readyReplicas:z:int32 4:currentReplicas:z:int32 5:updatedReplicas:z:int32 6:currentRevision:z:string 7:updateRevision:z:string 9:collisionCount::int32 10:conditions:r:.StatefulSetCondition 11:availableReplicas::int32
StatefulSetUpdateStrategy 1:type:z:string 2:rollingUpdate::.RollingUpdateStatefulSetStrategy
#k8s.io.api.authentication.v1
BoundObjectReference 1:kind:z:string 2:apiVersion:z:string 3:name:z:string 4:uid:z:string
ExtraValue 1:items:r:string
SelfSubjectReview 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:status::.SelfSubjectReviewStatus
SelfSubjectReviewStatus 1:userInfo::.UserInfo
TokenRequest 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.TokenRequestSpec 3:status::.TokenRequestStatus
TokenRequestSpec 1:audiences:r:string 4:expirationSeconds::int64 3:boundObjectRef::.BoundObjectReference
TokenRequestStatus 1:token::string 2:expirationTimestamp::k8s.io.apimachinery.pkg.apis.meta.v1.Time
TokenReview 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.TokenReviewSpec 3:status::.TokenReviewStatus
TokenReviewSpec 1:token:z:string 2:audiences:r:string
TokenReviewStatus 1:authenticated:z:bool 2:user::.UserInfo 4:audiences:r:string 3:error:z:string
UserInfo 1:username:z:string 2:uid:z:string 3:groups:r:string 4:extra:m:string,k8s.io.api.authentication.v1.ExtraValue
#k8s.io.api.authorization.v1
ExtraValue 1:items:r:string
FieldSelectorAttributes 1:rawSelector:z:string 2:requirements:r:k8s.io.apimachinery.pkg.apis.meta.v1.FieldSelectorRequirement
LabelSelectorAttributes 1:rawSelector:z:string 2:requirements:r:k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelectorRequirement
LocalSubjectAccessReview 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.SubjectAccessReviewSpec 3:status::.SubjectAccessReviewStatus
NonResourceAttributes 1:path:z:string 2:verb:z:string
NonResourceRule 1:verbs:r:string 2:nonResourceURLs:r:string
ResourceAttributes 1:namespace:z:string 2:verb:z:string 3:group:z:string 4:version:z:string 5:resource:z:string 6:subresource:z:string 7:name:z:string 8:fieldSelector::.FieldSelectorAttributes 9:labelSelector::.LabelSelectorAttributes
ResourceRule 1:verbs:r:string 2:apiGroups:r:string 3:resources:r:string 4:resourceNames:r:string
SelfSubjectAccessReview 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.SelfSubjectAccessReviewSpec 3:status::.SubjectAccessReviewStatus
SelfSubjectAccessReviewSpec 1:resourceAttributes::.ResourceAttributes 2:nonResourceAttributes::.NonResourceAttributes
SelfSubjectRulesReview 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.SelfSubjectRulesReviewSpec 3:status::.SubjectRulesReviewStatus
SelfSubjectRulesReviewSpec 1:namespace:z:string
SubjectAccessReview 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.SubjectAccessReviewSpec 3:status::.SubjectAccessReviewStatus
SubjectAccessReviewSpec 1:resourceAttributes::.ResourceAttributes 2:nonResourceAttributes::.NonResourceAttributes 3:user:z:string 4:groups:r:string 5:extra:m:string,k8s.io.api.authorization.v1.ExtraValue 6:uid:z:string
SubjectAccessReviewStatus 1:allowed::bool 4:denied:z:bool 2:reason:z:string 3:evaluationError:z:string
SubjectRulesReviewStatus 1:resourceRules:r:.ResourceRule 2:nonResourceRules:r:.NonResourceRule 3:incomplete::bool 4:evaluationError:z:string
#k8s.io.api.autoscaling.v1
ContainerResourceMetricSource 1:name::string 2:targetAverageUtilization::int32 3:targetAverageValue::k8s.io.apimachinery.pkg.api.resource.Quantity 5:container::string
ContainerResourceMetricStatus 1:name::string 2:currentAverageUtilization::int32 3:currentAverageValue::k8s.io.apimachinery.pkg.api.resource.Quantity 4:container::string
CrossVersionObjectReference 1:kind::string 2:name::string 3:apiVersion:z:string
ExternalMetricSource 1:metricName::string 2:metricSelector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 3:targetValue::k8s.io.apimachinery.pkg.api.resource.Quantity 4:targetAverageValue::k8s.io.apimachinery.pkg.api.resource.Quantity
ExternalMetricStatus 1:metricName::string 2:metricSelector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 3:currentValue::k8s.io.apimachinery.pkg.api.resource.Quantity 4:currentAverageValue::k8s.io.apimachinery.pkg.api.resource.Quantity
HorizontalPodAutoscaler 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.HorizontalPodAutoscalerSpec 3:status::.HorizontalPodAutoscalerStatus
HorizontalPodAutoscalerCondition 1:type::string 2:status::string 3:lastTransitionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 4:reason::string 5:message::string
HorizontalPodAutoscalerList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.HorizontalPodAutoscaler
HorizontalPodAutoscalerSpec 1:scaleTargetRef::.CrossVersionObjectReference 2:minReplicas::int32 3:maxReplicas::int32 4:targetCPUUtilizationPercentage::int32
HorizontalPodAutoscalerStatus 1:observedGeneration::int64 2:lastScaleTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 3:currentReplicas::int32 4:desiredReplicas::int32 5:currentCPUUtilizationPercentage::int32
MetricSpec 1:type::string 2:object::.ObjectMetricSource 3:pods::.PodsMetricSource 4:resource::.ResourceMetricSource 7:containerResource::.ContainerResourceMetricSource 5:external::.ExternalMetricSource
MetricStatus 1:type::string 2:object::.ObjectMetricStatus 3:pods::.PodsMetricStatus 4:resource::.ResourceMetricStatus 7:containerResource::.ContainerResourceMetricStatus 5:external::.ExternalMetricStatus
ObjectMetricSource 1:target::.CrossVersionObjectReference 2:metricName::string 3:targetValue::k8s.io.apimachinery.pkg.api.resource.Quantity 4:selector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 5:averageValue::k8s.io.apimachinery.pkg.api.resource.Quantity
ObjectMetricStatus 1:target::.CrossVersionObjectReference 2:metricName::string 3:currentValue::k8s.io.apimachinery.pkg.api.resource.Quantity 4:selector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 5:averageValue::k8s.io.apimachinery.pkg.api.resource.Quantity
PodsMetricSource 1:metricName::string 2:targetAverageValue::k8s.io.apimachinery.pkg.api.resource.Quantity 3:selector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector
PodsMetricStatus 1:metricName::string 2:currentAverageValue::k8s.io.apimachinery.pkg.api.resource.Quantity 3:selector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector
ResourceMetricSource 1:name::string 2:targetAverageUtilization::int32 3:targetAverageValue::k8s.io.apimachinery.pkg.api.resource.Quantity
ResourceMetricStatus 1:name::string 2:currentAverageUtilization::int32 3:currentAverageValue::k8s.io.apimachinery.pkg.api.resource.Quantity
Scale 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.ScaleSpec 3:status::.ScaleStatus
ScaleSpec 1:replicas:z:int32
ScaleStatus 1:replicas::int32 2:selector:z:string
#k8s.io.api.autoscaling.v2
ContainerResourceMetricSource 1:name::string 2:target::.MetricTarget 3:container::string
ContainerResourceMetricStatus 1:name::string 2:current::.MetricValueStatus 3:container::string
CrossVersionObjectReference 1:kind::string 2:name::string 3:apiVersion:z:string
ExternalMetricSource 1:metric::.MetricIdentifier 2:target::.MetricTarget
ExternalMetricStatus 1:metric::.MetricIdentifier 2:current::.MetricValueStatus
HPAScalingPolicy 1:type::string 2:value::int32 3:periodSeconds::int32
HPAScalingRules 3:stabilizationWindowSeconds::int32 1:selectPolicy::string 2:policies:r:.HPAScalingPolicy 4:tolerance::k8s.io.apimachinery.pkg.api.resource.Quantity
HorizontalPodAutoscaler 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.HorizontalPodAutoscalerSpec 3:status::.HorizontalPodAutoscalerStatus
HorizontalPodAutoscalerBehavior 1:scaleUp::.HPAScalingRules 2:scaleDown::.HPAScalingRules
HorizontalPodAutoscalerCondition 1:type::string 2:status::string 3:lastTransitionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 4:reason:z:string 5:message:z:string
HorizontalPodAutoscalerList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.HorizontalPodAutoscaler
HorizontalPodAutoscalerSpec 1:scaleTargetRef::.CrossVersionObjectReference 2:minReplicas::int32 3:maxReplicas::int32 4:metrics:r:.MetricSpec 5:behavior::.HorizontalPodAutoscalerBehavior
HorizontalPodAutoscalerStatus 1:observedGeneration::int64 2:lastScaleTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 3:currentReplicas:z:int32 4:desiredReplicas::int32 5:currentMetrics:r:.MetricStatus 6:conditions:r:.HorizontalPodAutoscalerCondition
MetricIdentifier 1:name::string 2:selector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector
MetricSpec 1:type::string 2:object::.ObjectMetricSource 3:pods::.PodsMetricSource 4:resource::.ResourceMetricSource 7:containerResource::.ContainerResourceMetricSource 5:external::.ExternalMetricSource
MetricStatus 1:type::string 2:object::.ObjectMetricStatus 3:pods::.PodsMetricStatus 4:resource::.ResourceMetricStatus 7:containerResource::.ContainerResourceMetricStatus 5:external::.ExternalMetricStatus
MetricTarget 1:type::string 2:value::k8s.io.apimachinery.pkg.api.resource.Quantity 3:averageValue::k8s.io.apimachinery.pkg.api.resource.Quantity 4:averageUtilization::int32
MetricValueStatus 1:value::k8s.io.apimachinery.pkg.api.resource.Quantity 2:averageValue::k8s.io.apimachinery.pkg.api.resource.Quantity 3:averageUtilization::int32
ObjectMetricSource 1:describedObject::.CrossVersionObjectReference 2:target::.MetricTarget 3:metric::.MetricIdentifier
ObjectMetricStatus 1:metric::.MetricIdentifier 2:current::.MetricValueStatus 3:describedObject::.CrossVersionObjectReference
PodsMetricSource 1:metric::.MetricIdentifier 2:target::.MetricTarget
PodsMetricStatus 1:metric::.MetricIdentifier 2:current::.MetricValueStatus
ResourceMetricSource 1:name::string 2:target::.MetricTarget
ResourceMetricStatus 1:name::string 2:current::.MetricValueStatus
#k8s.io.api.batch.v1
CronJob 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.CronJobSpec 3:status::.CronJobStatus
CronJobList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.CronJob
CronJobSpec 1:schedule::string 8:timeZone::string 2:startingDeadlineSeconds::int64 3:concurrencyPolicy:z:string 4:suspend::bool 5:jobTemplate::.JobTemplateSpec 6:successfulJobsHistoryLimit::int32 7:failedJobsHistoryLimit::int32
CronJobStatus 1:active:r:k8s.io.api.core.v1.ObjectReference 4:lastScheduleTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 5:lastSuccessfulTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time
Job 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.JobSpec 3:status::.JobStatus
JobCondition 1:type::string 2:status::string 3:lastProbeTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 4:lastTransitionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 5:reason:z:string 6:message:z:string
JobList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.Job
JobSpec 1:parallelism::int32 2:completions::int32 3:activeDeadlineSeconds::int64 11:podFailurePolicy::.PodFailurePolicy 16:successPolicy::.SuccessPolicy 7:backoffLimit::int32 12:backoffLimitPerIndex::int32 13:maxFailedIndexes::int32 4:selector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 5:manualSelector::bool 6:template::k8s.io.api.core.v1.PodTemplateSpec 8:ttlSecondsAfterFinished::int32 9:completionMode::string 10:suspend::bool 14:podReplacementPolicy::string 15:managedBy::string
JobStatus 1:conditions:r:.JobCondition 2:startTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 3:completionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 4:active:z:int32 5:succeeded:z:int32 6:failed:z:int32 11:terminating::int32 7:completedIndexes:z:string 10:failedIndexes::string 8:uncountedTerminatedPods::.UncountedTerminatedPods 9:ready::int32
JobTemplateSpec 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.JobSpec
PodFailurePolicy 1:rules:r:.PodFailurePolicyRule
PodFailurePolicyOnExitCodesRequirement 1:containerName::string 2:operator::string 3:values:r:int32
PodFailurePolicyOnPodConditionsPattern 1:type::string 2:status::string
PodFailurePolicyRule 1:action::string 2:onExitCodes::.PodFailurePolicyOnExitCodesRequirement 3:onPodConditions:r:.PodFailurePolicyOnPodConditionsPattern
SuccessPolicy 1:rules:r:.SuccessPolicyRule
SuccessPolicyRule 1:succeededIndexes::string 2:succeededCount::int32
UncountedTerminatedPods 1:succeeded:r:string 2:failed:r:string
#k8s.io.api.certificates.v1
CertificateSigningRequest 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.CertificateSigningRequestSpec 3:status::.CertificateSigningRequestStatus
CertificateSigningRequestCondition 1:type::string 6:status::string 2:reason:z:string 3:message:z:string 4:lastUpdateTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 5:lastTransitionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time
CertificateSigningRequestList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.CertificateSigningRequest
CertificateSigningRequestSpec 1:request::bytes 7:signerName::string 8:expirationSeconds::int32 5:usages:r:string 2:username:z:string 3:uid:z:string 4:groups:r:string 6:extra:m:string,k8s.io.api.certificates.v1.ExtraValue
CertificateSigningRequestStatus 1:conditions:r:.CertificateSigningRequestCondition 2:certificate:z:bytes
ExtraValue 1:items:r:string
#k8s.io.api.coordination.v1
Lease 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.LeaseSpec
LeaseList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.Lease
LeaseSpec 1:holderIdentity::string 2:leaseDurationSeconds::int32 3:acquireTime::k8s.io.apimachinery.pkg.apis.meta.v1.MicroTime 4:renewTime::k8s.io.apimachinery.pkg.apis.meta.v1.MicroTime 5:leaseTransitions::int32 6:strategy::string 7:preferredHolder::string
#k8s.io.api.core.v1
AWSElasticBlockStoreVolumeSource 1:volumeID::string 2:fsType:z:string 3:partition:z:int32 4:readOnly:z:bool
Affinity 1:nodeAffinity::.NodeAffinity 2:podAffinity::.PodAffinity 3:podAntiAffinity::.PodAntiAffinity
AppArmorProfile 1:type::string 2:localhostProfile::string
AttachedVolume 1:name::string 2:devicePath::string
AvoidPods 1:preferAvoidPods:r:.PreferAvoidPodsEntry
AzureDiskVolumeSource 1:diskName::string 2:diskURI::string 3:cachingMode::string 4:fsType::string 5:readOnly::bool 6:kind::string
AzureFilePersistentVolumeSource 1:secretName::string 2:shareName::string 3:readOnly:z:bool 4:secretNamespace::string
AzureFileVolumeSource 1:secretName::string 2:shareName::string 3:readOnly:z:bool
Binding 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:target::.ObjectReference
CSIPersistentVolumeSource 1:driver::string 2:volumeHandle::string 3:readOnly:z:bool 4:fsType:z:string 5:volumeAttributes:m:string,string 6:controllerPublishSecretRef::.SecretReference 7:nodeStageSecretRef::.SecretReference 8:nodePublishSecretRef::.SecretReference 9:controllerExpandSecretRef::.SecretReference 10:nodeExpandSecretRef::.SecretReference
CSIVolumeSource 1:driver::string 2:readOnly::bool 3:fsType::string 4:volumeAttributes:m:string,string 5:nodePublishSecretRef::.LocalObjectReference
Capabilities 1:add:r:string 2:drop:r:string
CephFSPersistentVolumeSource 1:monitors:r:string 2:path:z:string 3:user:z:string 4:secretFile:z:string 5:secretRef::.SecretReference 6:readOnly:z:bool
CephFSVolumeSource 1:monitors:r:string 2:path:z:string 3:user:z:string 4:secretFile:z:string 5:secretRef::.LocalObjectReference 6:readOnly:z:bool
CinderPersistentVolumeSource 1:volumeID::string 2:fsType:z:string 3:readOnly:z:bool 4:secretRef::.SecretReference
CinderVolumeSource 1:volumeID::string 2:fsType:z:string 3:readOnly:z:bool 4:secretRef::.LocalObjectReference
ClientIPConfig 1:timeoutSeconds::int32
ClusterTrustBundleProjection 1:name::string 2:signerName::string 3:labelSelector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 5:optional::bool 4:path::string
ComponentCondition 1:type::string 2:status::string 3:message:z:string 4:error:z:string
ComponentStatus 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:conditions:r:.ComponentCondition
ComponentStatusList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.ComponentStatus
ConfigMap 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 4:immutable::bool 2:data:m:string,string 3:binaryData:m:string,bytes
ConfigMapEnvSource 1:::.LocalObjectReference 2:optional::bool
ConfigMapKeySelector 1:::.LocalObjectReference 2:key::string 3:optional::bool
ConfigMapList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.ConfigMap
ConfigMapNodeConfigSource 1:namespace::string 2:name::string 3:uid:z:string 4:resourceVersion:z:string 5:kubeletConfigKey::string
ConfigMapProjection 1:::.LocalObjectReference 2:items:r:.KeyToPath 4:optional::bool
ConfigMapVolumeSource 1:::.LocalObjectReference 2:items:r:.KeyToPath 3:defaultMode::int32 4:optional::bool
Container 1:name::string 2:image:z:string 3:command:r:string 4:args:r:string 5:workingDir:z:string 6:ports:r:.ContainerPort 19:envFrom:r:.EnvFromSource 7:env:r:.EnvVar 8:resources::.ResourceRequirements 23:resizePolicy:r:.ContainerResizePolicy 24:restartPolicy::string 25:restartPolicyRules:r:.ContainerRestartRule 9:volumeMounts:r:.VolumeMount 21:volumeDevices:r:.VolumeDevice 10:livenessProbe::.Probe 11:readinessProbe::.Probe 22:startupProbe::.Probe 12:lifecycle::.Lifecycle 13:terminationMessagePath:z:string 20:terminationMessagePolicy:z:string 14:imagePullPolicy:z:string 15:securityContext::.SecurityContext 16:stdin:z:bool 17:stdinOnce:z:bool 18:tty:z:bool
ContainerExtendedResourceRequest 1:containerName::string 2:resourceName::string 3:requestName::string
ContainerImage 1:names:r:string 2:sizeBytes:z:int64
ContainerPort 1:name:z:string 2:hostPort:z:int32 3:containerPort::int32 4:protocol:z:string 5:hostIP:z:string
ContainerResizePolicy 1:resourceName::string 2:restartPolicy::string
ContainerRestartRule 1:action:z:string 2:exitCodes::.ContainerRestartRuleOnExitCodes
ContainerRestartRuleOnExitCodes 1:operator:z:string 2:values:r:int32
ContainerState 1:waiting::.ContainerStateWaiting 2:running::.ContainerStateRunning 3:terminated::.ContainerStateTerminated
ContainerStateRunning 1:startedAt::k8s.io.apimachinery.pkg.apis.meta.v1.Time
ContainerStateTerminated 1:exitCode::int32 2:signal:z:int32 3:reason:z:string 4:message:z:string 5:startedAt::k8s.io.apimachinery.pkg.apis.meta.v1.Time 6:finishedAt::k8s.io.apimachinery.pkg.apis.meta.v1.Time 7:containerID:z:string
ContainerStateWaiting 1:reason:z:string 2:message:z:string
ContainerStatus 1:name::string 2:state::.ContainerState 3:lastState::.ContainerState 4:ready::bool 5:restartCount::int32 6:image::string 7:imageID::string 8:containerID:z:string 9:started::bool 10:allocatedResources:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity 11:resources::.ResourceRequirements 12:volumeMounts:r:.VolumeMountStatus 13:user::.ContainerUser 14:allocatedResourcesStatus:r:.ResourceStatus 15:stopSignal::string
ContainerUser 1:linux::.LinuxContainerUser
DaemonEndpoint 1:Port::int32
DownwardAPIProjection 1:items:r:.DownwardAPIVolumeFile
DownwardAPIVolumeFile 1:path::string 2:fieldRef::.ObjectFieldSelector 3:resourceFieldRef::.ResourceFieldSelector 4:mode::int32
DownwardAPIVolumeSource 1:items:r:.DownwardAPIVolumeFile 2:defaultMode::int32
EmptyDirVolumeSource 1:medium:z:string 2:sizeLimit::k8s.io.apimachinery.pkg.api.resource.Quantity
EndpointAddress 1:ip::string 3:hostname:z:string 4:nodeName::string 2:targetRef::.ObjectReference
EndpointPort 1:name:z:string 2:port::int32 3:protocol:z:string 4:appProtocol::string
EndpointSubset 1:addresses:r:.EndpointAddress 2:notReadyAddresses:r:.EndpointAddress 3:ports:r:.EndpointPort
Endpoints 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:subsets:r:.EndpointSubset
EndpointsList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.Endpoints
EnvFromSource 1:prefix:z:string 2:configMapRef::.ConfigMapEnvSource 3:secretRef::.SecretEnvSource
EnvVar 1:name::string 2:value:z:string 3:valueFrom::.EnvVarSource
EnvVarSource 1:fieldRef::.ObjectFieldSelector 2:resourceFieldRef::.ResourceFieldSelector 3:configMapKeyRef::.ConfigMapKeySelector 4:secretKeyRef::.SecretKeySelector 5:fileKeyRef::.FileKeySelector
EphemeralContainer 1:::.EphemeralContainerCommon 2:targetContainerName:z:string
EphemeralContainerCommon 1:name::string 2:image:z:string 3:command:r:string 4:args:r:string 5:workingDir:z:string 6:ports:r:.ContainerPort 19:envFrom:r:.EnvFromSource 7:env:r:.EnvVar 8:resources::.ResourceRequirements 23:resizePolicy:r:.ContainerResizePolicy 24:restartPolicy::string 25:restartPolicyRules:r:.ContainerRestartRule 9:volumeMounts:r:.VolumeMount 21:volumeDevices:r:.VolumeDevice 10:livenessProbe::.Probe 11:readinessProbe::.Probe 22:startupProbe::.Probe 12:lifecycle::.Lifecycle 13:terminationMessagePath:z:string 20:terminationMessagePolicy:z:string 14:imagePullPolicy:z:string 15:securityContext::.SecurityContext 16:stdin:z:bool 17:stdinOnce:z:bool 18:tty:z:bool
EphemeralVolumeSource 1:volumeClaimTemplate::.PersistentVolumeClaimTemplate
Event 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:involvedObject::.ObjectReference 3:reason:z:string 4:message:z:string 5:source::.EventSource 6:firstTimestamp::k8s.io.apimachinery.pkg.apis.meta.v1.Time 7:lastTimestamp::k8s.io.apimachinery.pkg.apis.meta.v1.Time 8:count:z:int32 9:type:z:string 10:eventTime::k8s.io.apimachinery.pkg.apis.meta.v1.MicroTime 11:series::.EventSeries 12:action:z:string 13:related::.ObjectReference 14:reportingComponent::string 15:reportingInstance::string
EventList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.Event
EventSeries 1:count:z:int32 2:lastObservedTime::k8s.io.apimachinery.pkg.apis.meta.v1.MicroTime
EventSource 1:component:z:string 2:host:z:string
ExecAction 1:command:r:string
FCVolumeSource 1:targetWWNs:r:string 2:lun::int32 3:fsType:z:string 4:readOnly:z:bool 5:wwids:r:string
FileKeySelector 1:volumeName::string 2:path::string 3:key::string 4:optional::bool
FlexPersistentVolumeSource 1:driver::string 2:fsType:z:string 3:secretRef::.SecretReference 4:readOnly:z:bool 5:options:m:string,string
FlexVolumeSource 1:driver::string 2:fsType:z:string 3:secretRef::.LocalObjectReference 4:readOnly:z:bool 5:options:m:string,string
FlockerVolumeSource 1:datasetName:z:string 2:datasetUUID:z:string
GCEPersistentDiskVolumeSource 1:pdName::string 2:fsType:z:string 3:partition:z:int32 4:readOnly:z:bool
GRPCAction 1:port::int32 2:service::string
GitRepoVolumeSource 1:repository::string 2:revision:z:string 3:directory:z:string
GlusterfsPersistentVolumeSource 1:endpoints::string 2:path::string 3:readOnly:z:bool 4:endpointsNamespace::string
GlusterfsVolumeSource 1:endpoints::string 2:path::string 3:readOnly:z:bool
HTTPGetAction 1:path:z:string 2:port::k8s.io.apimachinery.pkg.util.intstr.IntOrString 3:host:z:string 4:scheme:z:string 5:httpHeaders:r:.HTTPHeader
HTTPHeader 1:name::string 2:value::string
HostAlias 1:ip::string 2:hostnames:r:string
HostIP 1:ip::string
HostPathVolumeSource 1:path::string 2:type::string
ISCSIPersistentVolumeSource 1:targetPortal::string 2:iqn::string 3:lun::int32 4:iscsiInterface:z:string 5:fsType:z:string 6:readOnly:z:bool 7:portals:r:string 8:chapAuthDiscovery:z:bool 11:chapAuthSession:z:bool 10:secretRef::.SecretReference 12:initiatorName::string
ISCSIVolumeSource 1:targetPortal::string 2:iqn::string 3:lun::int32 4:iscsiInterface:z:string 5:fsType:z:string 6:readOnly:z:bool 7:portals:r:string 8:chapAuthDiscovery:z:bool 11:chapAuthSession:z:bool 10:secretRef::.LocalObjectReference 12:initiatorName::string
ImageVolumeSource 1:reference:z:string 2:pullPolicy:z:string
ImageVolumeStatus 1:imageRef:z:string
KeyToPath 1:key::string 2:path::string 3:mode::int32
Lifecycle 1:postStart::.LifecycleHandler 2:preStop::.LifecycleHandler 3:stopSignal::string
LifecycleHandler 1:exec::.ExecAction 2:httpGet::.HTTPGetAction 3:tcpSocket::.TCPSocketAction 4:sleep::.SleepAction
LimitRange 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.LimitRangeSpec
LimitRangeItem 1:type::string 2:max:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity 3:min:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity 4:default:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity 5:defaultRequest:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity 6:maxLimitRequestRatio:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity
LimitRangeList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.LimitRange
LimitRangeSpec 1:limits:r:.LimitRangeItem
LinuxContainerUser 1:uid::int64 2:gid::int64 3:supplementalGroups:r:int64
List 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:k8s.io.apimachinery.pkg.runtime.RawExtension
LoadBalancerIngress 1:ip:z:string 2:hostname:z:string 3:ipMode::string 4:ports:r:.PortStatus
LoadBalancerStatus 1:ingress:r:.LoadBalancerIngress
LocalObjectReference 1:name:z:string
LocalVolumeSource 1:path::string 2:fsType::string
ModifyVolumeStatus 1:targetVolumeAttributesClassName:z:string 2:status::string
NFSVolumeSource 1:server::string 2:path::string 3:readOnly:z:bool
Namespace 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.NamespaceSpec 3:status::.NamespaceStatus
NamespaceCondition 1:type::string 2:status::string 4:lastTransitionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 5:reason:z:string 6:message:z:string
NamespaceList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.Namespace
NamespaceSpec 1:finalizers:r:string
NamespaceStatus 1:phase:z:string 2:conditions:r:.NamespaceCondition
Node 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.NodeSpec 3:status::.NodeStatus
NodeAddress 1:type::string 2:address::string
NodeAffinity 1:requiredDuringSchedulingIgnoredDuringExecution::.NodeSelector 2:preferredDuringSchedulingIgnoredDuringExecution:r:.PreferredSchedulingTerm
NodeAllocatableResourceClaimStatus 1:resourceClaimName::string 2:containers:r:string 3:resources:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity
NodeCondition 1:type::string 2:status::string 3:lastHeartbeatTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 4:lastTransitionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 5:reason:z:string 6:message:z:string
NodeConfigSource 2:configMap::.ConfigMapNodeConfigSource
NodeConfigStatus 1:assigned::.NodeConfigSource 2:active::.NodeConfigSource 3:lastKnownGood::.NodeConfigSource 4:error:z:string
NodeDaemonEndpoints 1:kubeletEndpoint::.DaemonEndpoint
NodeFeatures 1:supplementalGroupsPolicy::bool
NodeList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.Node
NodeProxyOptions 1:path::string
NodeRuntimeHandler 1:name::string 2:features::.NodeRuntimeHandlerFeatures
NodeRuntimeHandlerFeatures 1:recursiveReadOnlyMounts::bool 2:userNamespaces::bool
NodeSelector 1:nodeSelectorTerms:r:.NodeSelectorTerm
NodeSelectorRequirement 1:key::string 2:operator::string 3:values:r:string
NodeSelectorTerm 1:matchExpressions:r:.NodeSelectorRequirement 2:matchFields:r:.NodeSelectorRequirement
NodeSpec 1:podCIDR:z:string 7:podCIDRs:r:string 3:providerID:z:string 4:unschedulable:z:bool 5:taints:r:.Taint 6:configSource::.NodeConfigSource 2:externalID:z:string
NodeStatus 1:capacity:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity 2:allocatable:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity 3:phase:z:string 4:conditions:r:.NodeCondition 5:addresses:r:.NodeAddress 6:daemonEndpoints::.NodeDaemonEndpoints 7:nodeInfo::.NodeSystemInfo 8:images:r:.ContainerImage 9:volumesInUse:r:string 10:volumesAttached:r:.AttachedVolume 11:config::.NodeConfigStatus 12:runtimeHandlers:r:.NodeRuntimeHandler 13:features::.NodeFeatures 14:declaredFeatures:r:string
NodeSwapStatus 1:capacity::int64
NodeSystemInfo 1:machineID::string 2:systemUUID::string 3:bootID::string 4:kernelVersion::string 5:osImage::string 6:containerRuntimeVersion::string 7:kubeletVersion::string 8:kubeProxyVersion::string 9:operatingSystem::string 10:architecture::string 11:swap::.NodeSwapStatus
ObjectFieldSelector 1:apiVersion:z:string 2:fieldPath::string
ObjectReference 1:kind:z:string 2:namespace:z:string 3:name:z:string 4:uid:z:string 5:apiVersion:z:string 6:resourceVersion:z:string 7:fieldPath:z:string
PersistentVolume 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.PersistentVolumeSpec 3:status::.PersistentVolumeStatus
PersistentVolumeClaim 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.PersistentVolumeClaimSpec 3:status::.PersistentVolumeClaimStatus
PersistentVolumeClaimCondition 1:type::string 2:status::string 3:lastProbeTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 4:lastTransitionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 5:reason:z:string 6:message:z:string
PersistentVolumeClaimList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.PersistentVolumeClaim
PersistentVolumeClaimSpec 1:accessModes:r:string 4:selector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 2:resources::.VolumeResourceRequirements 3:volumeName:z:string 5:storageClassName::string 6:volumeMode::string 7:dataSource::.TypedLocalObjectReference 8:dataSourceRef::.TypedObjectReference 9:volumeAttributesClassName::string
PersistentVolumeClaimStatus 1:phase:z:string 2:accessModes:r:string 3:capacity:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity 4:conditions:r:.PersistentVolumeClaimCondition 5:allocatedResources:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity 7:allocatedResourceStatuses:m:string,string 8:currentVolumeAttributesClassName::string 9:modifyVolumeStatus::.ModifyVolumeStatus
PersistentVolumeClaimTemplate 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.PersistentVolumeClaimSpec
PersistentVolumeClaimVolumeSource 1:claimName::string 2:readOnly:z:bool
PersistentVolumeList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.PersistentVolume
PersistentVolumeSource 1:gcePersistentDisk::.GCEPersistentDiskVolumeSource 2:awsElasticBlockStore::.AWSElasticBlockStoreVolumeSource 3:hostPath::.HostPathVolumeSource 4:glusterfs::.GlusterfsPersistentVolumeSource 5:nfs::.NFSVolumeSource 6:rbd::.RBDPersistentVolumeSource 7:iscsi::.ISCSIPersistentVolumeSource 8:cinder::.CinderPersistentVolumeSource 9:cephfs::.CephFSPersistentVolumeSource 10:fc::.FCVolumeSource 11:flocker::.FlockerVolumeSource 12:flexVolume::.FlexPersistentVolumeSource 13:azureFile::.AzureFilePersistentVolumeSource 14:vsphereVolume::.VsphereVirtualDiskVolumeSource 15:quobyte::.QuobyteVolumeSource 16:azureDisk::.AzureDiskVolumeSource 17:photonPersistentDisk::.PhotonPersistentDiskVolumeSource 18:portworxVolume::.PortworxVolumeSource 19:scaleIO::.ScaleIOPersistentVolumeSource 20:local::.LocalVolumeSource 21:storageos::.StorageOSPersistentVolumeSource 22:csi::.CSIPersistentVolumeSource
PersistentVolumeSpec 1:capacity:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity 2:::.PersistentVolumeSource 3:accessModes:r:string 4:claimRef::.ObjectReference 5:persistentVolumeReclaimPolicy:z:string 6:storageClassName:z:string 7:mountOptions:r:string 8:volumeMode::string 9:nodeAffinity::.VolumeNodeAffinity 10:volumeAttributesClassName::string
PersistentVolumeStatus 1:phase:z:string 2:message:z:string 3:reason:z:string 4:lastPhaseTransitionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time
PhotonPersistentDiskVolumeSource 1:pdID::string 2:fsType:z:string
Pod 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.PodSpec 3:status::.PodStatus
PodAffinity 1:requiredDuringSchedulingIgnoredDuringExecution:r:.PodAffinityTerm 2:preferredDuringSchedulingIgnoredDuringExecution:r:.WeightedPodAffinityTerm
PodAffinityTerm 1:labelSelector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 2:namespaces:r:string 3:topologyKey::string 4:namespaceSelector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 5:matchLabelKeys:r:string 6:mismatchLabelKeys:r:string
PodAntiAffinity 1:requiredDuringSchedulingIgnoredDuringExecution:r:.PodAffinityTerm 2:preferredDuringSchedulingIgnoredDuringExecution:r:.WeightedPodAffinityTerm
PodAttachOptions 1:stdin::bool 2:stdout::bool 3:stderr::bool 4:tty::bool 5:container::string
PodCertificateProjection 1:signerName:z:string 2:keyType:z:string 3:maxExpirationSeconds::int32 4:credentialBundlePath:z:string 5:keyPath:z:string 6:certificateChainPath:z:string 7:userAnnotations:m:string,string
PodCondition 1:type::string 7:observedGeneration:z:int64 2:status::string 3:lastProbeTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 4:lastTransitionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 5:reason:z:string 6:message:z:string
PodDNSConfig 1:nameservers:r:string 2:searches:r:string 3:options:r:.PodDNSConfigOption
PodDNSConfigOption 1:name:z:string 2:value::string
PodExecOptions 1:stdin::bool 2:stdout::bool 3:stderr::bool 4:tty::bool 5:container::string 6:command:r:string
PodExtendedResourceClaimStatus 1:requestMappings:r:.ContainerExtendedResourceRequest 2:resourceClaimName::string
PodIP 1:ip::string
PodList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.Pod
PodLogOptions 1:container::string 2:follow::bool 3:previous::bool 4:sinceSeconds::int64 5:sinceTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 6:timestamps::bool 7:tailLines::int64 8:limitBytes::int64 9:insecureSkipTLSVerifyBackend::bool 10:stream::string
PodOS 1:name::string
PodPortForwardOptions 1:ports:r:int32
PodProxyOptions 1:path::string
PodReadinessGate 1:conditionType::string
PodResourceClaim 1:name::string 3:resourceClaimName::string 4:resourceClaimTemplateName::string
PodResourceClaimStatus 1:name::string 2:resourceClaimName::string
PodSchedulingGate 1:name::string
PodSchedulingGroup 1:podGroupName::string
PodSecurityContext 1:seLinuxOptions::.SELinuxOptions 8:windowsOptions::.WindowsSecurityContextOptions 2:runAsUser::int64 6:runAsGroup::int64 3:runAsNonRoot::bool 4:supplementalGroups:r:int64 12:supplementalGroupsPolicy::string 5:fsGroup::int64 7:sysctls:r:.Sysctl 9:fsGroupChangePolicy::string 10:seccompProfile::.SeccompProfile 11:appArmorProfile::.AppArmorProfile 13:seLinuxChangePolicy::string
PodSignature 1:podController::k8s.io.apimachinery.pkg.apis.meta.v1.OwnerReference
PodSpec 1:volumes:r:.Volume 20:initContainers:r:.Container 2:containers:r:.Container 34:ephemeralContainers:r:.EphemeralContainer 3:restartPolicy:z:string 4:terminationGracePeriodSeconds::int64 5:activeDeadlineSeconds::int64 6:dnsPolicy:z:string 7:nodeSelector:m:string,string 8:serviceAccountName:z:string 9:serviceAccount:z:string 21:automountServiceAccountToken::bool 10:nodeName:z:string 11:hostNetwork:z:bool 12:hostPID:z:bool 13:hostIPC:z:bool 27:shareProcessNamespace::bool 14:securityContext::.PodSecurityContext 15:imagePullSecrets:r:.LocalObjectReference 16:hostname:z:string 17:subdomain:z:string 18:affinity::.Affinity 19:schedulerName:z:string 22:tolerations:r:.Toleration 23:hostAliases:r:.HostAlias 24:priorityClassName:z:string 25:priority::int32 26:dnsConfig::.PodDNSConfig 28:readinessGates:r:.PodReadinessGate 29:runtimeClassName::string 30:enableServiceLinks::bool 31:preemptionPolicy::string 32:overhead:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity 33:topologySpreadConstraints:r:.TopologySpreadConstraint 35:setHostnameAsFQDN::bool 36:os::.PodOS 37:hostUsers::bool 38:schedulingGates:r:.PodSchedulingGate 39:resourceClaims:r:.PodResourceClaim 40:resources::.ResourceRequirements 41:hostnameOverride::string 43:schedulingGroup::.PodSchedulingGroup
PodStatus 17:observedGeneration:z:int64 1:phase:z:string 2:conditions:r:.PodCondition 3:message:z:string 4:reason:z:string 11:nominatedNodeName:z:string 5:hostIP:z:string 16:hostIPs:r:.HostIP 6:podIP:z:string 12:podIPs:r:.PodIP 7:startTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 10:initContainerStatuses:r:.ContainerStatus 8:containerStatuses:r:.ContainerStatus 9:qosClass:z:string 13:ephemeralContainerStatuses:r:.ContainerStatus 14:resize:z:string 15:resourceClaimStatuses:r:.PodResourceClaimStatus 18:extendedResourceClaimStatus::.PodExtendedResourceClaimStatus 19:allocatedResources:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity 20:resources::.ResourceRequirements 21:nodeAllocatableResourceClaimStatuses:r:.NodeAllocatableResourceClaimStatus
PodStatusResult 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:status::.PodStatus
PodTemplate 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:template::.PodTemplateSpec
PodTemplateList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.PodTemplate
PodTemplateSpec 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.PodSpec
PortStatus 1:port::int32 2:protocol::string 3:error::string
PortworxVolumeSource 1:volumeID::string 2:fsType:z:string 3:readOnly:z:bool
Preconditions 1:uid::string
PreferAvoidPodsEntry 1:podSignature::.PodSignature 2:evictionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 3:reason::string 4:message::string
PreferredSchedulingTerm 1:weight::int32 2:preference::.NodeSelectorTerm
Probe 1:::.ProbeHandler 2:initialDelaySeconds:z:int32 3:timeoutSeconds:z:int32 4:periodSeconds:z:int32 5:successThreshold:z:int32 6:failureThreshold:z:int32 7:terminationGracePeriodSeconds::int64
ProbeHandler 1:exec::.ExecAction 2:httpGet::.HTTPGetAction 3:tcpSocket::.TCPSocketAction 4:grpc::.GRPCAction
ProjectedVolumeSource 1:sources:r:.VolumeProjection 2:defaultMode::int32
QuobyteVolumeSource 1:registry::string 2:volume::string 3:readOnly:z:bool 4:user:z:string 5:group:z:string 6:tenant:z:string
RBDPersistentVolumeSource 1:monitors:r:string 2:image::string 3:fsType:z:string 4:pool:z:string 5:user:z:string 6:keyring:z:string 7:secretRef::.SecretReference 8:readOnly:z:bool
RBDVolumeSource 1:monitors:r:string 2:image::string 3:fsType:z:string 4:pool:z:string 5:user:z:string 6:keyring:z:string 7:secretRef::.LocalObjectReference 8:readOnly:z:bool
RangeAllocation 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:range::string 3:data::bytes
ReplicationController 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.ReplicationControllerSpec 3:status::.ReplicationControllerStatus
ReplicationControllerCondition 1:type::string 2:status::string 3:lastTransitionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 4:reason:z:string 5:message:z:string
ReplicationControllerList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.ReplicationController
ReplicationControllerSpec 1:replicas::int32 4:minReadySeconds:z:int32 2:selector:m:string,string 3:template::.PodTemplateSpec
ReplicationControllerStatus 1:replicas::int32 2:fullyLabeledReplicas:z:int32 4:readyReplicas:z:int32 5:availableReplicas:z:int32 3:observedGeneration:z:int64 6:conditions:r:.ReplicationControllerCondition
ResourceClaim 1:name::string 2:request:z:string
ResourceFieldSelector 1:containerName:z:string 2:resource::string 3:divisor::k8s.io.apimachinery.pkg.api.resource.Quantity
ResourceHealth 1:resourceID::string 2:health:z:string 6:message::string
ResourceQuota 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.ResourceQuotaSpec 3:status::.ResourceQuotaStatus
ResourceQuotaList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.ResourceQuota
ResourceQuotaSpec 1:hard:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity 2:scopes:r:string 3:scopeSelector::.ScopeSelector
ResourceQuotaStatus 1:hard:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity 2:used:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity
ResourceRequirements 1:limits:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity 2:requests:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity 3:claims:r:.ResourceClaim
ResourceStatus 1:name::string 2:resources:r:.ResourceHealth
SELinuxOptions 1:user:z:string 2:role:z:string 3:type:z:string 4:level:z:string
ScaleIOPersistentVolumeSource 1:gateway::string 2:system::string 3:secretRef::.SecretReference 4:sslEnabled:z:bool 5:protectionDomain:z:string 6:storagePool:z:string 7:storageMode:z:string 8:volumeName:z:string 9:fsType:z:string 10:readOnly:z:bool
ScaleIOVolumeSource 1:gateway::string 2:system::string 3:secretRef::.LocalObjectReference 4:sslEnabled:z:bool 5:protectionDomain:z:string 6:storagePool:z:string 7:storageMode:z:string 8:volumeName:z:string 9:fsType:z:string 10:readOnly:z:bool
ScopeSelector 1:matchExpressions:r:.ScopedResourceSelectorRequirement
ScopedResourceSelectorRequirement 1:scopeName::string 2:operator::string 3:values:r:string
SeccompProfile 1:type::string 2:localhostProfile::string
Secret 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 5:immutable::bool 2:data:m:string,bytes 4:stringData:m:string,string 3:type:z:string
SecretEnvSource 1:::.LocalObjectReference 2:optional::bool
SecretKeySelector 1:::.LocalObjectReference 2:key::string 3:optional::bool
SecretList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.Secret
SecretProjection 1:::.LocalObjectReference 2:items:r:.KeyToPath 4:optional::bool
SecretReference 1:name:z:string 2:namespace:z:string
SecretVolumeSource 1:secretName:z:string 2:items:r:.KeyToPath 3:defaultMode::int32 4:optional::bool
SecurityContext 1:capabilities::.Capabilities 2:privileged::bool 3:seLinuxOptions::.SELinuxOptions 10:windowsOptions::.WindowsSecurityContextOptions 4:runAsUser::int64 8:runAsGroup::int64 5:runAsNonRoot::bool 6:readOnlyRootFilesystem::bool 7:allowPrivilegeEscalation::bool 9:procMount::string 11:seccompProfile::.SeccompProfile 12:appArmorProfile::.AppArmorProfile
SerializedReference 1:reference::.ObjectReference
Service 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.ServiceSpec 3:status::.ServiceStatus
ServiceAccount 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:secrets:r:.ObjectReference 3:imagePullSecrets:r:.LocalObjectReference 4:automountServiceAccountToken::bool
ServiceAccountList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.ServiceAccount
ServiceAccountTokenProjection 1:audience:z:string 2:expirationSeconds::int64 3:path::string
ServiceList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.Service
ServicePort 1:name:z:string 2:protocol:z:string 6:appProtocol::string 3:port::int32 4:targetPort::k8s.io.apimachinery.pkg.util.intstr.IntOrString 5:nodePort:z:int32
ServiceProxyOptions 1:path::string
ServiceSpec 1:ports:r:.ServicePort 2:selector:m:string,string 3:clusterIP:z:string 18:clusterIPs:r:string 4:type:z:string 5:externalIPs:r:string 7:sessionAffinity:z:string 8:loadBalancerIP:z:string 9:loadBalancerSourceRanges:r:string 10:externalName:z:string 11:externalTrafficPolicy:z:string 12:healthCheckNodePort:z:int32 13:publishNotReadyAddresses:z:bool 14:sessionAffinityConfig::.SessionAffinityConfig 19:ipFamilies:r:string 17:ipFamilyPolicy::string 20:allocateLoadBalancerNodePorts::bool 21:loadBalancerClass::string 22:internalTrafficPolicy::string 23:trafficDistribution::string
ServiceStatus 1:loadBalancer::.LoadBalancerStatus 2:conditions:r:k8s.io.apimachinery.pkg.apis.meta.v1.Condition
SessionAffinityConfig 1:clientIP::.ClientIPConfig
SleepAction 1:seconds::int64
StorageOSPersistentVolumeSource 1:volumeName:z:string 2:volumeNamespace:z:string 3:fsType:z:string 4:readOnly:z:bool 5:secretRef::.ObjectReference
StorageOSVolumeSource 1:volumeName:z:string 2:volumeNamespace:z:string 3:fsType:z:string 4:readOnly:z:bool 5:secretRef::.LocalObjectReference
Sysctl 1:name::string 2:value::string
TCPSocketAction 1:port::k8s.io.apimachinery.pkg.util.intstr.IntOrString 2:host:z:string
Taint 1:key::string 2:value:z:string 3:effect::string 4:timeAdded::k8s.io.apimachinery.pkg.apis.meta.v1.Time
Toleration 1:key:z:string 2:operator:z:string 3:value:z:string 4:effect:z:string 5:tolerationSeconds::int64
TopologySelectorLabelRequirement 1:key::string 2:values:r:string
TopologySelectorTerm 1:matchLabelExpressions:r:.TopologySelectorLabelRequirement
TopologySpreadConstraint 1:maxSkew::int32 2:topologyKey::string 3:whenUnsatisfiable::string 4:labelSelector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 5:minDomains::int32 6:nodeAffinityPolicy::string 7:nodeTaintsPolicy::string 8:matchLabelKeys:r:string
TypedLocalObjectReference 1:apiGroup::string 2:kind::string 3:name::string
TypedObjectReference 1:apiGroup::string 2:kind::string 3:name::string 4:namespace::string
Volume 1:name::string 2:::.VolumeSource
VolumeDevice 1:name::string 2:devicePath::string
VolumeMount 1:name::string 2:readOnly:z:bool 7:recursiveReadOnly::string 3:mountPath::string 4:subPath:z:string 5:mountPropagation::string 6:subPathExpr:z:string
VolumeMountStatus 1:name::string 2:mountPath::string 3:readOnly:z:bool 4:recursiveReadOnly::string 5:volumeStatus::.VolumeStatus
VolumeNodeAffinity 1:required::.NodeSelector
VolumeProjection 1:secret::.SecretProjection 2:downwardAPI::.DownwardAPIProjection 3:configMap::.ConfigMapProjection 4:serviceAccountToken::.ServiceAccountTokenProjection 5:clusterTrustBundle::.ClusterTrustBundleProjection 6:podCertificate::.PodCertificateProjection
VolumeResourceRequirements 1:limits:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity 2:requests:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity
VolumeSource 1:hostPath::.HostPathVolumeSource 2:emptyDir::.EmptyDirVolumeSource 3:gcePersistentDisk::.GCEPersistentDiskVolumeSource 4:awsElasticBlockStore::.AWSElasticBlockStoreVolumeSource 5:gitRepo::.GitRepoVolumeSource 6:secret::.SecretVolumeSource 7:nfs::.NFSVolumeSource 8:iscsi::.ISCSIVolumeSource 9:glusterfs::.GlusterfsVolumeSource 10:persistentVolumeClaim::.PersistentVolumeClaimVolumeSource 11:rbd::.RBDVolumeSource 12:flexVolume::.FlexVolumeSource 13:cinder::.CinderVolumeSource 14:cephfs::.CephFSVolumeSource 15:flocker::.FlockerVolumeSource 16:downwardAPI::.DownwardAPIVolumeSource 17:fc::.FCVolumeSource 18:azureFile::.AzureFileVolumeSource 19:configMap::.ConfigMapVolumeSource 20:vsphereVolume::.VsphereVirtualDiskVolumeSource 21:quobyte::.QuobyteVolumeSource 22:azureDisk::.AzureDiskVolumeSource 23:photonPersistentDisk::.PhotonPersistentDiskVolumeSource 26:projected::.ProjectedVolumeSource 24:portworxVolume::.PortworxVolumeSource 25:scaleIO::.ScaleIOVolumeSource 27:storageos::.StorageOSVolumeSource 28:csi::.CSIVolumeSource 29:ephemeral::.EphemeralVolumeSource 30:image::.ImageVolumeSource
VolumeStatus 1:image::.ImageVolumeStatus
VsphereVirtualDiskVolumeSource 1:volumePath::string 2:fsType:z:string 3:storagePolicyName:z:string 4:storagePolicyID:z:string
WeightedPodAffinityTerm 1:weight::int32 2:podAffinityTerm::.PodAffinityTerm
WindowsSecurityContextOptions 1:gmsaCredentialSpecName::string 2:gmsaCredentialSpec::string 3:runAsUserName::string 4:hostProcess::bool
#k8s.io.api.discovery.v1
Endpoint 1:addresses:r:string 2:conditions::.EndpointConditions 3:hostname::string 4:targetRef::k8s.io.api.core.v1.ObjectReference 5:deprecatedTopology:m:string,string 6:nodeName::string 7:zone::string 8:hints::.EndpointHints
EndpointConditions 1:ready::bool 2:serving::bool 3:terminating::bool
EndpointHints 1:forZones:r:.ForZone 2:forNodes:r:.ForNode
EndpointPort 1:name::string 2:protocol::string 3:port::int32 4:appProtocol::string
EndpointSlice 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 4:addressType::string 2:endpoints:r:.Endpoint 3:ports:r:.EndpointPort
EndpointSliceList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.EndpointSlice
ForNode 1:name::string
ForZone 1:name::string
#k8s.io.api.events.v1
Event 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:eventTime::k8s.io.apimachinery.pkg.apis.meta.v1.MicroTime 3:series::.EventSeries 4:reportingController:z:string 5:reportingInstance:z:string 6:action:z:string 7:reason:z:string 8:regarding::k8s.io.api.core.v1.ObjectReference 9:related::k8s.io.api.core.v1.ObjectReference 10:note:z:string 11:type:z:string 12:deprecatedSource::k8s.io.api.core.v1.EventSource 13:deprecatedFirstTimestamp::k8s.io.apimachinery.pkg.apis.meta.v1.Time 14:deprecatedLastTimestamp::k8s.io.apimachinery.pkg.apis.meta.v1.Time 15:deprecatedCount:z:int32
EventList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.Event
EventSeries 1:count::int32 2:lastObservedTime::k8s.io.apimachinery.pkg.apis.meta.v1.MicroTime
#k8s.io.api.flowcontrol.v1
ExemptPriorityLevelConfiguration 1:nominalConcurrencyShares::int32 2:lendablePercent::int32
FlowDistinguisherMethod 1:type::string
FlowSchema 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.FlowSchemaSpec 3:status::.FlowSchemaStatus
FlowSchemaCondition 1:type:z:string 2:status:z:string 3:lastTransitionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 4:reason:z:string 5:message:z:string
FlowSchemaList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.FlowSchema
FlowSchemaSpec 1:priorityLevelConfiguration::.PriorityLevelConfigurationReference 2:matchingPrecedence::int32 3:distinguisherMethod::.FlowDistinguisherMethod 4:rules:r:.PolicyRulesWithSubjects
FlowSchemaStatus 1:conditions:r:.FlowSchemaCondition
GroupSubject 1:name::string
LimitResponse 1:type::string 2:queuing::.QueuingConfiguration
LimitedPriorityLevelConfiguration 1:nominalConcurrencyShares::int32 2:limitResponse::.LimitResponse 3:lendablePercent::int32 4:borrowingLimitPercent::int32
NonResourcePolicyRule 1:verbs:r:string 6:nonResourceURLs:r:string
PolicyRulesWithSubjects 1:subjects:r:.Subject 2:resourceRules:r:.ResourcePolicyRule 3:nonResourceRules:r:.NonResourcePolicyRule
PriorityLevelConfiguration 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.PriorityLevelConfigurationSpec 3:status::.PriorityLevelConfigurationStatus
PriorityLevelConfigurationCondition 1:type:z:string 2:status:z:string 3:lastTransitionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 4:reason:z:string 5:message:z:string
PriorityLevelConfigurationList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.PriorityLevelConfiguration
PriorityLevelConfigurationReference 1:name::string
PriorityLevelConfigurationSpec 1:type::string 2:limited::.LimitedPriorityLevelConfiguration 3:exempt::.ExemptPriorityLevelConfiguration
PriorityLevelConfigurationStatus 1:conditions:r:.PriorityLevelConfigurationCondition
QueuingConfiguration 1:queues::int32 2:handSize::int32 3:queueLengthLimit::int32
ResourcePolicyRule 1:verbs:r:string 2:apiGroups:r:string 3:resources:r:string 4:clusterScope:z:bool 5:namespaces:r:string
ServiceAccountSubject 1:namespace::string 2:name::string
Subject 1:kind::string 2:user::.UserSubject 3:group::.GroupSubject 4:serviceAccount::.ServiceAccountSubject
UserSubject 1:name::string
#k8s.io.api.networking.v1
HTTPIngressPath 1:path:z:string 3:pathType::string 2:backend::.IngressBackend
HTTPIngressRuleValue 1:paths:r:.HTTPIngressPath
IPAddress 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.IPAddressSpec
IPAddressList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.IPAddress
IPAddressSpec 1:parentRef::.ParentReference
IPBlock 1:cidr::string 2:except:r:string
Ingress 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.IngressSpec 3:status::.IngressStatus
IngressBackend 4:service::.IngressServiceBackend 3:resource::k8s.io.api.core.v1.TypedLocalObjectReference
IngressClass 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.IngressClassSpec
IngressClassList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.IngressClass
IngressClassParametersReference 1:apiGroup::string 2:kind::string 3:name::string 4:scope::string 5:namespace::string
IngressClassSpec 1:controller:z:string 2:parameters::.IngressClassParametersReference
IngressList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.Ingress
IngressLoadBalancerIngress 1:ip:z:string 2:hostname:z:string 4:ports:r:.IngressPortStatus
IngressLoadBalancerStatus 1:ingress:r:.IngressLoadBalancerIngress
IngressPortStatus 1:port::int32 2:protocol::string 3:error::string
IngressRule 1:host:z:string 2:::.IngressRuleValue
IngressRuleValue 1:http::.HTTPIngressRuleValue
IngressServiceBackend 1:name::string 2:port::.ServiceBackendPort
IngressSpec 4:ingressClassName::string 1:defaultBackend::.IngressBackend 2:tls:r:.IngressTLS 3:rules:r:.IngressRule
IngressStatus 1:loadBalancer::.IngressLoadBalancerStatus
IngressTLS 1:hosts:r:string 2:secretName:z:string
NetworkPolicy 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.NetworkPolicySpec
NetworkPolicyEgressRule 1:ports:r:.NetworkPolicyPort 2:to:r:.NetworkPolicyPeer
NetworkPolicyIngressRule 1:ports:r:.NetworkPolicyPort 2:from:r:.NetworkPolicyPeer
NetworkPolicyList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.NetworkPolicy
NetworkPolicyPeer 1:podSelector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 2:namespaceSelector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 3:ipBlock::.IPBlock
NetworkPolicyPort 1:protocol::string 2:port::k8s.io.apimachinery.pkg.util.intstr.IntOrString 3:endPort::int32
NetworkPolicySpec 1:podSelector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 2:ingress:r:.NetworkPolicyIngressRule 3:egress:r:.NetworkPolicyEgressRule 4:policyTypes:r:string
ParentReference 1:group:z:string 2:resource:z:string 3:namespace:z:string 4:name:z:string
ServiceBackendPort 1:name:z:string 2:number:z:int32
ServiceCIDR 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.ServiceCIDRSpec 3:status::.ServiceCIDRStatus
ServiceCIDRList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.ServiceCIDR
ServiceCIDRSpec 1:cidrs:r:string
ServiceCIDRStatus 1:conditions:r:k8s.io.apimachinery.pkg.apis.meta.v1.Condition
#k8s.io.api.node.v1
Overhead 1:podFixed:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity
RuntimeClass 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:handler::string 3:overhead::.Overhead 4:scheduling::.Scheduling
RuntimeClassList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.RuntimeClass
Scheduling 1:nodeSelector:m:string,string 2:tolerations:r:k8s.io.api.core.v1.Toleration
#k8s.io.api.policy.v1
Eviction 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:deleteOptions::k8s.io.apimachinery.pkg.apis.meta.v1.DeleteOptions
PodDisruptionBudget 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.PodDisruptionBudgetSpec 3:status::.PodDisruptionBudgetStatus
PodDisruptionBudgetList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.PodDisruptionBudget
PodDisruptionBudgetSpec 1:minAvailable::k8s.io.apimachinery.pkg.util.intstr.IntOrString 2:selector::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 3:maxUnavailable::k8s.io.apimachinery.pkg.util.intstr.IntOrString 4:unhealthyPodEvictionPolicy::string
PodDisruptionBudgetStatus 1:observedGeneration:z:int64 2:disruptedPods:m:string,k8s.io.apimachinery.pkg.apis.meta.v1.Time 3:disruptionsAllowed::int32 4:currentHealthy::int32 5:desiredHealthy::int32 6:expectedPods::int32 7:conditions:r:k8s.io.apimachinery.pkg.apis.meta.v1.Condition
#k8s.io.api.rbac.v1
AggregationRule 1:clusterRoleSelectors:r:k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector
ClusterRole 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:rules:r:.PolicyRule 3:aggregationRule::.AggregationRule
ClusterRoleBinding 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:subjects:r:.Subject 3:roleRef::.RoleRef
ClusterRoleBindingList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.ClusterRoleBinding
ClusterRoleList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.ClusterRole
PolicyRule 1:verbs:r:string 2:apiGroups:r:string 3:resources:r:string 4:resourceNames:r:string 5:nonResourceURLs:r:string
Role 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:rules:r:.PolicyRule
RoleBinding 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:subjects:r:.Subject 3:roleRef::.RoleRef
RoleBindingList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.RoleBinding
RoleList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.Role
RoleRef 1:apiGroup::string 2:kind::string 3:name::string
Subject 1:kind::string 2:apiGroup:z:string 3:name::string 4:namespace:z:string
#k8s.io.api.resource.v1
AllocatedDeviceStatus 1:driver::string 2:pool::string 3:device::string 7:shareID::string 4:conditions:r:k8s.io.apimachinery.pkg.apis.meta.v1.Condition 5:data::k8s.io.apimachinery.pkg.runtime.RawExtension 6:networkData::.NetworkDeviceData
AllocationResult 1:devices::.DeviceAllocationResult 3:nodeSelector::k8s.io.api.core.v1.NodeSelector 5:allocationTimestamp::k8s.io.apimachinery.pkg.apis.meta.v1.Time
CELDeviceSelector 1:expression::string
CapacityRequestPolicy 1:default::k8s.io.apimachinery.pkg.api.resource.Quantity 3:validValues:r:k8s.io.apimachinery.pkg.api.resource.Quantity 4:validRange::.CapacityRequestPolicyRange
CapacityRequestPolicyRange 1:min::k8s.io.apimachinery.pkg.api.resource.Quantity 2:max::k8s.io.apimachinery.pkg.api.resource.Quantity 3:step::k8s.io.apimachinery.pkg.api.resource.Quantity
CapacityRequirements 1:requests:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity
Counter 1:value::k8s.io.apimachinery.pkg.api.resource.Quantity
CounterSet 1:name::string 2:counters:m:string,k8s.io.api.resource.v1.Counter
Device 1:name::string 2:attributes:m:string,k8s.io.api.resource.v1.DeviceAttribute 3:capacity:m:string,k8s.io.api.resource.v1.DeviceCapacity 4:consumesCounters:r:.DeviceCounterConsumption 5:nodeName::string 6:nodeSelector::k8s.io.api.core.v1.NodeSelector 7:allNodes::bool 8:taints:r:.DeviceTaint 9:bindsToNode::bool 10:bindingConditions:r:string 11:bindingFailureConditions:r:string 12:allowMultipleAllocations::bool 13:nodeAllocatableResourceMappings:m:string,k8s.io.api.resource.v1.NodeAllocatableResourceMapping
DeviceAllocationConfiguration 1:source::string 2:requests:r:string 3:::.DeviceConfiguration
DeviceAllocationResult 1:results:r:.DeviceRequestAllocationResult 2:config:r:.DeviceAllocationConfiguration
DeviceAttribute 2:int::int64 3:bool::bool 4:string::string 5:version::string 6:ints:r:int64 7:bools:r:bool 8:strings:r:string 9:versions:r:string
DeviceCapacity 1:value::k8s.io.apimachinery.pkg.api.resource.Quantity 2:requestPolicy::.CapacityRequestPolicy
DeviceClaim 1:requests:r:.DeviceRequest 2:constraints:r:.DeviceConstraint 3:config:r:.DeviceClaimConfiguration
DeviceClaimConfiguration 1:requests:r:string 2:::.DeviceConfiguration
DeviceClass 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.DeviceClassSpec
DeviceClassConfiguration 1:::.DeviceConfiguration
DeviceClassList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.DeviceClass
DeviceClassSpec 1:selectors:r:.DeviceSelector 2:config:r:.DeviceClassConfiguration 4:extendedResourceName::string
DeviceConfiguration 1:opaque::.OpaqueDeviceConfiguration
DeviceConstraint 1:requests:r:string 2:matchAttribute::string 3:distinctAttribute::string
DeviceCounterConsumption 1:counterSet::string 2:counters:m:string,k8s.io.api.resource.v1.Counter
DeviceRequest 1:name::string 2:exactly::.ExactDeviceRequest 3:firstAvailable:r:.DeviceSubRequest
DeviceRequestAllocationResult 1:request::string 2:driver::string 3:pool::string 4:device::string 5:adminAccess::bool 6:tolerations:r:.DeviceToleration 7:bindingConditions:r:string 8:bindingFailureConditions:r:string 9:shareID::string 10:consumedCapacity:m:string,k8s.io.apimachinery.pkg.api.resource.Quantity
DeviceSelector 1:cel::.CELDeviceSelector
DeviceSubRequest 1:name::string 2:deviceClassName::string 3:selectors:r:.DeviceSelector 4:allocationMode:z:string 5:count:z:int64 6:tolerations:r:.DeviceToleration 7:capacity::.CapacityRequirements
DeviceTaint 1:key::string 2:value:z:string 3:effect::string 4:timeAdded::k8s.io.apimachinery.pkg.apis.meta.v1.Time
DeviceToleration 1:key:z:string 2:operator:z:string 3:value:z:string 4:effect:z:string 5:tolerationSeconds::int64
ExactDeviceRequest 1:deviceClassName::string 2:selectors:r:.DeviceSelector 3:allocationMode:z:string 4:count:z:int64 5:adminAccess::bool 6:tolerations:r:.DeviceToleration 7:capacity::.CapacityRequirements
NetworkDeviceData 1:interfaceName:z:string 2:ips:r:string 3:hardwareAddress:z:string
NodeAllocatableResourceMapping 1:capacityKey::string 2:allocationMultiplier::k8s.io.apimachinery.pkg.api.resource.Quantity
OpaqueDeviceConfiguration 1:driver::string 2:parameters::k8s.io.apimachinery.pkg.runtime.RawExtension
ResourceClaim 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.ResourceClaimSpec 3:status::.ResourceClaimStatus
ResourceClaimConsumerReference 1:apiGroup:z:string 3:resource::string 4:name::string 5:uid::string
ResourceClaimList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.ResourceClaim
ResourceClaimSpec 1:devices::.DeviceClaim
ResourceClaimStatus 1:allocation::.AllocationResult 2:reservedFor:r:.ResourceClaimConsumerReference 4:devices:r:.AllocatedDeviceStatus
ResourceClaimTemplate 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.ResourceClaimTemplateSpec
ResourceClaimTemplateList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.ResourceClaimTemplate
ResourceClaimTemplateSpec 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.ResourceClaimSpec
ResourcePool 1:name::string 2:generation::int64 3:resourceSliceCount::int64
ResourceSlice 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.ResourceSliceSpec
ResourceSliceList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.ResourceSlice
ResourceSliceSpec 1:driver::string 2:pool::.ResourcePool 3:nodeName::string 4:nodeSelector::k8s.io.api.core.v1.NodeSelector 5:allNodes::bool 6:devices:r:.Device 7:perDeviceNodeSelection::bool 8:sharedCounters:r:.CounterSet
#k8s.io.api.scheduling.v1
PriorityClass 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:value::int32 3:globalDefault:z:bool 4:description:z:string 5:preemptionPolicy::string
PriorityClassList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.PriorityClass
#k8s.io.api.storage.v1
CSIDriver 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.CSIDriverSpec
CSIDriverList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.CSIDriver
CSIDriverSpec 1:attachRequired::bool 2:podInfoOnMount::bool 3:volumeLifecycleModes:r:string 4:storageCapacity::bool 5:fsGroupPolicy::string 6:tokenRequests:r:.TokenRequest 7:requiresRepublish::bool 8:seLinuxMount::bool 9:nodeAllocatableUpdatePeriodSeconds::int64 10:serviceAccountTokenInSecrets::bool 11:preventPodSchedulingIfMissing::bool
CSINode 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.CSINodeSpec
CSINodeDriver 1:name::string 2:nodeID::string 3:topologyKeys:r:string 4:allocatable::.VolumeNodeResources
CSINodeList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.CSINode
CSINodeSpec 1:drivers:r:.CSINodeDriver
CSIStorageCapacity 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:nodeTopology::k8s.io.apimachinery.pkg.apis.meta.v1.LabelSelector 3:storageClassName::string 4:capacity::k8s.io.apimachinery.pkg.api.resource.Quantity 5:maximumVolumeSize::k8s.io.apimachinery.pkg.api.resource.Quantity
CSIStorageCapacityList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.CSIStorageCapacity
StorageClass 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:provisioner::string 3:parameters:m:string,string 4:reclaimPolicy::string 5:mountOptions:r:string 6:allowVolumeExpansion::bool 7:volumeBindingMode::string 8:allowedTopologies:r:k8s.io.api.core.v1.TopologySelectorTerm
StorageClassList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.StorageClass
TokenRequest 1:audience::string 2:expirationSeconds::int64
VolumeAttachment 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.VolumeAttachmentSpec 3:status::.VolumeAttachmentStatus
VolumeAttachmentList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.VolumeAttachment
VolumeAttachmentSource 1:persistentVolumeName::string 2:inlineVolumeSpec::k8s.io.api.core.v1.PersistentVolumeSpec
VolumeAttachmentSpec 1:attacher::string 2:source::.VolumeAttachmentSource 3:nodeName::string
VolumeAttachmentStatus 1:attached::bool 2:attachmentMetadata:m:string,string 3:attachError::.VolumeError 4:detachError::.VolumeError
VolumeAttributesClass 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:driverName::string 3:parameters:m:string,string
VolumeAttributesClassList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.VolumeAttributesClass
VolumeError 1:time::k8s.io.apimachinery.pkg.apis.meta.v1.Time 2:message:z:string 3:errorCode::int32
VolumeNodeResources 1:count::int32
#k8s.io.apiextensions_apiserver.pkg.apis.apiextensions.v1
ConversionRequest 1:uid::string 2:desiredAPIVersion::string 3:objects:r:k8s.io.apimachinery.pkg.runtime.RawExtension
ConversionResponse 1:uid::string 2:convertedObjects:r:k8s.io.apimachinery.pkg.runtime.RawExtension 3:result::k8s.io.apimachinery.pkg.apis.meta.v1.Status
ConversionReview 1:request::.ConversionRequest 2:response::.ConversionResponse
CustomResourceColumnDefinition 1:name::string 2:type::string 3:format:z:string 4:description:z:string 5:priority:z:int32 6:jsonPath::string
CustomResourceConversion 1:strategy::string 2:webhook::.WebhookConversion
CustomResourceDefinition 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.CustomResourceDefinitionSpec 3:status::.CustomResourceDefinitionStatus
CustomResourceDefinitionCondition 1:type::string 2:status::string 3:lastTransitionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 4:reason:z:string 5:message:z:string 6:observedGeneration:z:int64
CustomResourceDefinitionList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.CustomResourceDefinition
CustomResourceDefinitionNames 1:plural::string 2:singular:z:string 3:shortNames:r:string 4:kind::string 5:listKind:z:string 6:categories:r:string
CustomResourceDefinitionSpec 1:group::string 3:names::.CustomResourceDefinitionNames 4:scope::string 7:versions:r:.CustomResourceDefinitionVersion 9:conversion::.CustomResourceConversion 10:preserveUnknownFields:z:bool
CustomResourceDefinitionStatus 1:conditions:r:.CustomResourceDefinitionCondition 2:acceptedNames::.CustomResourceDefinitionNames 3:storedVersions:r:string 4:observedGeneration:z:int64
CustomResourceDefinitionVersion 1:name::string 2:served::bool 3:storage::bool 7:deprecated:z:bool 8:deprecationWarning::string 4:schema::.CustomResourceValidation 5:subresources::.CustomResourceSubresources 6:additionalPrinterColumns:r:.CustomResourceColumnDefinition 9:selectableFields:r:.SelectableField
CustomResourceSubresourceScale 1:specReplicasPath::string 2:statusReplicasPath::string 3:labelSelectorPath::string
CustomResourceSubresources 1:status::.CustomResourceSubresourceStatus 2:scale::.CustomResourceSubresourceScale
CustomResourceValidation 1:openAPIV3Schema::.JSONSchemaProps
ExternalDocumentation 1:description:z:string 2:url:z:string
JSON 1:raw::bytes
JSONSchemaProps 1:id:z:string 2:$schema:z:string 3:$ref::string 4:description:z:string 5:type:z:string 6:format:z:string 7:title:z:string 8:default::.JSON 9:maximum::double 10:exclusiveMaximum:z:bool 11:minimum::double 12:exclusiveMinimum:z:bool 13:maxLength::int64 14:minLength::int64 15:pattern:z:string 16:maxItems::int64 17:minItems::int64 18:uniqueItems:z:bool 19:multipleOf::double 20:enum:r:.JSON 21:maxProperties::int64 22:minProperties::int64 23:required:r:string 24:items::.JSONSchemaPropsOrArray 25:allOf:r:.JSONSchemaProps 26:oneOf:r:.JSONSchemaProps 27:anyOf:r:.JSONSchemaProps 28:not::.JSONSchemaProps 29:properties:m:string,k8s.io.apiextensions_apiserver.pkg.apis.apiextensions.v1.JSONSchemaProps 30:additionalProperties::.JSONSchemaPropsOrBool 31:patternProperties:m:string,k8s.io.apiextensions_apiserver.pkg.apis.apiextensions.v1.JSONSchemaProps 32:dependencies:m:string,k8s.io.apiextensions_apiserver.pkg.apis.apiextensions.v1.JSONSchemaPropsOrStringArray 33:additionalItems::.JSONSchemaPropsOrBool 34:definitions:m:string,k8s.io.apiextensions_apiserver.pkg.apis.apiextensions.v1.JSONSchemaProps 35:externalDocs::.ExternalDocumentation 36:example::.JSON 37:nullable:z:bool 38:x-kubernetes-preserve-unknown-fields::bool 39:x-kubernetes-embedded-resource:z:bool 40:x-kubernetes-int-or-string:z:bool 41:x-kubernetes-list-map-keys:r:string 42:x-kubernetes-list-type::string 43:x-kubernetes-map-type::string 44:x-kubernetes-validations:r:.ValidationRule
JSONSchemaPropsOrArray 1:schema::.JSONSchemaProps 2:jSONSchemas:r:.JSONSchemaProps
JSONSchemaPropsOrBool 1:allows::bool 2:schema::.JSONSchemaProps
JSONSchemaPropsOrStringArray 1:schema::.JSONSchemaProps 2:property:r:string
SelectableField 1:jsonPath::string
ServiceReference 1:namespace::string 2:name::string 3:path::string 4:port::int32
ValidationRule 1:rule::string 2:message:z:string 3:messageExpression:z:string 4:reason::string 5:fieldPath:z:string 6:optionalOldSelf::bool
WebhookClientConfig 3:url::string 1:service::.ServiceReference 2:caBundle:z:bytes
WebhookConversion 2:clientConfig::.WebhookClientConfig 3:conversionReviewVersions:r:string
CustomResourceSubresourceStatus
#k8s.io.apimachinery.pkg.api.resource
Quantity 1:string::string
QuantityValue 1:string::string
#k8s.io.apimachinery.pkg.apis.meta.v1
APIGroup 1:name::string 2:versions:r:.GroupVersionForDiscovery 3:preferredVersion::.GroupVersionForDiscovery 4:serverAddressByClientCIDRs:r:.ServerAddressByClientCIDR
APIGroupList 1:groups:r:.APIGroup
APIResource 1:name::string 6:singularName::string 2:namespaced::bool 8:group:z:string 9:version:z:string 3:kind::string 4:verbs::.Verbs 5:shortNames:r:string 7:categories:r:string 10:storageVersionHash:z:string
APIResourceList 1:groupVersion::string 2:resources:r:.APIResource
APIVersions 1:versions:r:string 2:serverAddressByClientCIDRs:r:.ServerAddressByClientCIDR
ApplyOptions 1:dryRun:r:string 2:force::bool 3:fieldManager::string
Condition 1:type::string 2:status::string 3:observedGeneration:z:int64 4:lastTransitionTime::.Time 5:reason::string 6:message::string
CreateOptions 1:dryRun:r:string 3:fieldManager::string 4:fieldValidation::string
DeleteOptions 1:gracePeriodSeconds::int64 2:preconditions::.Preconditions 3:orphanDependents::bool 4:propagationPolicy::string 5:dryRun:r:string 6:ignoreStoreReadErrorWithClusterBreakingPotential::bool
Duration 1:duration::int64
FieldSelectorRequirement 1:key::string 2:operator::string 3:values:r:string
FieldsV1 1:Raw::bytes
GetOptions 1:resourceVersion::string
GroupKind 1:group::string 2:kind::string
GroupResource 1:group::string 2:resource::string
GroupVersion 1:group::string 2:version::string
GroupVersionForDiscovery 1:groupVersion::string 2:version::string
GroupVersionKind 1:group::string 2:version::string 3:kind::string
GroupVersionResource 1:group::string 2:version::string 3:resource::string
LabelSelector 1:matchLabels:m:string,string 2:matchExpressions:r:.LabelSelectorRequirement
LabelSelectorRequirement 1:key::string 2:operator::string 3:values:r:string
List 1:metadata::.ListMeta 2:items:r:k8s.io.apimachinery.pkg.runtime.RawExtension
ListMeta 1:selfLink:z:string 2:resourceVersion:z:string 3:continue:z:string 4:remainingItemCount::int64 5:shardInfo::.ShardInfo
ListOptions 1:labelSelector::string 2:fieldSelector::string 3:watch::bool 9:allowWatchBookmarks::bool 4:resourceVersion::string 10:resourceVersionMatch::string 5:timeoutSeconds::int64 7:limit::int64 8:continue::string 11:sendInitialEvents::bool 15:shardSelector::string
ManagedFieldsEntry 1:manager:z:string 2:operation:z:string 3:apiVersion:z:string 4:time::.Time 6:fieldsType:z:string 7:fieldsV1::.FieldsV1 8:subresource:z:string
MicroTime 1:seconds::int64 2:nanos::int32
ObjectMeta 1:name:z:string 2:generateName:z:string 3:namespace:z:string 4:selfLink:z:string 5:uid:z:string 6:resourceVersion:z:string 7:generation:z:int64 8:creationTimestamp:z:.Time 9:deletionTimestamp::.Time 10:deletionGracePeriodSeconds::int64 11:labels:m:string,string 12:annotations:m:string,string 13:ownerReferences:r:.OwnerReference 14:finalizers:r:string 17:managedFields:r:.ManagedFieldsEntry
OwnerReference 5:apiVersion::string 1:kind::string 3:name::string 4:uid::string 6:controller::bool 7:blockOwnerDeletion::bool
PartialObjectMetadata 1:metadata::.ObjectMeta
PartialObjectMetadataList 1:metadata::.ListMeta 2:items:r:.PartialObjectMetadata
PatchOptions 1:dryRun:r:string 2:force::bool 3:fieldManager::string 4:fieldValidation::string
Preconditions 1:uid::string 2:resourceVersion::string
RootPaths 1:paths:r:string
ServerAddressByClientCIDR 1:clientCIDR::string 2:serverAddress::string
ShardInfo 1:selector::string
Status 1:metadata::.ListMeta 2:status:z:string 3:message:z:string 4:reason:z:string 5:details::.StatusDetails 6:code:z:int32
StatusCause 1:reason:z:string 2:message:z:string 3:field:z:string
StatusDetails 1:name:z:string 2:group:z:string 3:kind:z:string 6:uid:z:string 4:causes:r:.StatusCause 5:retryAfterSeconds:z:int32
TableOptions 1:includeObject::string
Time 1:seconds::int64 2:nanos::int32
Timestamp 1:seconds::int64 2:nanos::int32
TypeMeta 1:kind::string 2:apiVersion::string
UpdateOptions 1:dryRun:r:string 2:fieldManager::string 3:fieldValidation::string
Verbs 1:items:r:string
WatchEvent 1:type::string 2:object::k8s.io.apimachinery.pkg.runtime.RawExtension
#k8s.io.apimachinery.pkg.runtime
RawExtension 1:raw::bytes
TypeMeta 1:apiVersion::string 2:kind::string
Unknown 1:typeMeta::.TypeMeta 2:raw::bytes 3:contentEncoding::string 4:contentType::string
#k8s.io.apimachinery.pkg.util.intstr
IntOrString 1:type::int64 2:intVal::int32 3:strVal::string
#k8s.io.kube_aggregator.pkg.apis.apiregistration.v1
APIService 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta 2:spec::.APIServiceSpec 3:status::.APIServiceStatus
APIServiceCondition 1:type::string 2:status::string 3:lastTransitionTime::k8s.io.apimachinery.pkg.apis.meta.v1.Time 4:reason:z:string 5:message:z:string
APIServiceList 1:metadata::k8s.io.apimachinery.pkg.apis.meta.v1.ListMeta 2:items:r:.APIService
APIServiceSpec 1:service::.ServiceReference 2:group:z:string 3:version:z:string 4:insecureSkipTLSVerify:z:bool 5:caBundle:z:bytes 7:groupPriorityMinimum::int32 8:versionPriority::int32
APIServiceStatus 1:conditions:r:.APIServiceCondition
ServiceReference 1:namespace:z:string 2:name:z:string 3:port::int32
`
