# What runs beside the app of the getting-started page.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 100Mi } }
---
# Like a database, it takes a while to end in order.
apiVersion: apps/v1
kind: Deployment
metadata: { name: db }
spec:
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      containers:
        - name: db
          image: busybox:1.37
          command: [sh, -c, 'trap "sleep 3; echo flushed >>/data/log; exit" TERM; sleep 1000000 & wait']
          resources: { limits: { cpu: 500m, memory: 64Mi } }
          volumeMounts: [{ name: data, mountPath: /data }]
      volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: process }
spec:
  selector: { matchLabels: { app: process } }
  template:
    metadata: { labels: { app: process } }
    spec:
      containers:
        - name: process
          command:
            - perl
            - -MIO::Socket::INET
            - -e
            - |
              my $server = IO::Socket::INET->new(LocalPort => $ENV{PORT}, Listen => 5, ReuseAddr => 1) or die;
              while (my $client = $server->accept) {
                while (<$client>) { last if /^\r$/ }
                print $client "HTTP/1.0 200 OK\r\n\r\nhello from a process\n";
              }
          ports: [{ containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: process }
spec:
  type: LoadBalancer
  loadBalancerIP: 192.0.2.101
  selector: { app: process }
  ports: [{ port: 80, targetPort: 8080 }]
