// Command statefulset-controller runs only the StatefulSet controller of the
// Kubernetes release in go.mod, with that release's default feature gates. It is a
// module of its own because the programs of ../cmd use other releases of the
// libraries, and because only some tests need it.
package main

import (
	"context"
	"flag"
	"log"

	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/klog/v2"
	"k8s.io/kubernetes/pkg/controller/statefulset"
)

// The defaults of kube-controller-manager.
const (
	workers          = 5
	queriesPerSecond = 20
	queryBurst       = 30
)

func main() {
	kubeconfig := flag.String("kubeconfig", "", "how to reach the API server")
	klog.InitFlags(nil)
	flag.Parse()

	config, err := clientcmd.BuildConfigFromFlags("", *kubeconfig)
	if err != nil {
		log.Fatal(err)
	}
	config.QPS, config.Burst = queriesPerSecond, queryBurst
	// Admission and quotas then see the same user as with the built-in controller.
	config.Impersonate.UserName = "system:serviceaccount:kube-system:statefulset-controller"
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		log.Fatal(err)
	}

	ctx := context.Background()
	factory := informers.NewSharedInformerFactory(client, 0)
	controller := statefulset.NewStatefulSetController(
		ctx,
		factory.Core().V1().Pods(),
		factory.Apps().V1().StatefulSets(),
		factory.Core().V1().PersistentVolumeClaims(),
		factory.Apps().V1().ControllerRevisions(),
		client,
	)
	factory.Start(ctx.Done())
	factory.WaitForCacheSync(ctx.Done())
	controller.Run(ctx, workers)
}
