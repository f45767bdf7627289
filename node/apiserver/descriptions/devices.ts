// What `kubectl explain` says about devices that Pods claim, in our own words. The form is that of meta.ts.
export const deviceDescriptions = `io.k8s.api.resource.v1.DeviceClass	A kind of device that claims can ask for, such as the GPUs of one driver.
io.k8s.api.resource.v1.DeviceClassSpec	Which devices belong to the class, and how they are set up.
 config	Settings for the driver, for every claim of this class.
 extendedResourceName	A name under which containers may ask for such devices in their resources, without a claim.
 selectors	Expressions (CEL) that all hold for a device of the class.
io.k8s.api.resource.v1.ResourceClaim	Asks for devices. The scheduler allocates them when the first Pod needs the claim, and Pods that name it share them.
io.k8s.api.resource.v1.ResourceClaimStatus	What the claim has got, and who uses it.
 allocation	The devices, and the nodes that reach them.
 devices	What the drivers say about them.
 reservedFor	The Pods that may use them now.
io.k8s.api.resource.v1.ResourceClaimTemplate	Gives each Pod that names it a ResourceClaim of its own, which goes with the Pod.
io.k8s.api.resource.v1.DeviceClaim	The devices that a claim asks for.
 config	Settings for the drivers.
 constraints	What the devices must have in common, or must not.
 requests	One entry for each sort of device. All must be met.
io.k8s.api.resource.v1.DeviceRequest	One sort of device. It has either exactly or firstAvailable.
 exactly	The devices that are needed.
 firstAvailable	Alternatives, of which the first that can be had is taken.
 name	By which containers and constraints refer to it.
io.k8s.api.resource.v1.ExactDeviceRequest	Devices of one class.
 adminAccess	Reaches devices that others use, for monitoring. Only in namespaces with the label resource.kubernetes.io/admin-access.
 allocationMode	ExactCount takes count devices, All takes all that fit.
 capacity	How much of a device is needed, where several claims can share it.
 count	How many devices. 1 when nothing is said.
 deviceClassName	The DeviceClass.
 selectors	Expressions (CEL) that all must hold for a device.
 tolerations	Taints of devices that this request does not mind.
io.k8s.api.resource.v1.ResourceSlice	Devices that a driver offers. The driver writes it.
io.k8s.api.resource.v1.ResourceSliceSpec	The devices of one pool, or some of them.
 devices	The devices, with their attributes and capacities.
 driver	The driver's name.
 nodeName	The node that has them, if it is only one.
 pool	The pool that they belong to, and how many slices it has.
`
