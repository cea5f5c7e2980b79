# The sample application for kubernetes.sh: nginx serves the volume, and PHP saves uploads in it. The pods use the host
# network, so that PHP can request a sync from the local Lockstep node.
apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data:
  nginx.conf: |
    daemon off;
    pid /tmp/nginx.pid;
    events {}
    http {
      access_log off;
      client_max_body_size 8m;
      client_body_temp_path /tmp/body;
      fastcgi_temp_path /tmp/fastcgi;
      proxy_temp_path /tmp/proxy;
      scgi_temp_path /tmp/scgi;
      uwsgi_temp_path /tmp/uwsgi;
      server {
        listen 8080;
        root /uploads;
        location ~ \.php$ {
          include /etc/nginx/fastcgi_params;
          fastcgi_param SCRIPT_FILENAME /site$fastcgi_script_name;
          fastcgi_pass 127.0.0.1:9000;
        }
      }
    }
  fpm.conf: |
    [global]
    daemonize = no
    error_log = /tmp/fpm.log
    [www]
    listen = 127.0.0.1:9000
    pm = static
    pm.max_children = 2
  index.php: |
    <?php echo "ready";
  upload.php: |
    <?php
    // 201: saved, and committed by the cluster. 202: saved on this machine.
    $file = $_FILES['file'];
    if (!move_uploaded_file($file['tmp_name'], '/uploads/' . basename($file['name']))) {
        http_response_code(500);
        exit;
    }
    $sync = ['method' => 'POST', 'header' => 'Content-Type: application/json', 'content' => '{"timeoutMillis": 10000}', 'timeout' => 15];
    $answer = @file_get_contents('http://127.0.0.1:9801/v1/sync', false, stream_context_create(['http' => $sync]));
    http_response_code($answer === false ? 202 : 201);
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      hostNetwork: true
      terminationGracePeriodSeconds: 5
      securityContext: {runAsUser: 33, runAsGroup: 33, fsGroup: 33}
      containers:
        - name: nginx
          image: localhost/web:1
          command: [nginx, -e, stderr, -c, /site/nginx.conf]
          # With the host network, this port prevents two pods from being scheduled on the same machine.
          ports: [{containerPort: 8080}]
          readinessProbe: {httpGet: {port: 8080, path: /index.php}, periodSeconds: 3, timeoutSeconds: 5}
          volumeMounts: [{name: site, mountPath: /site}, {name: uploads, mountPath: /uploads}]
        - name: php
          image: localhost/web:1
          command: [php-fpm8.2, --no-php-ini, --fpm-config, /site/fpm.conf]
          volumeMounts: [{name: site, mountPath: /site}, {name: uploads, mountPath: /uploads}]
      volumes:
        - {name: site, configMap: {name: web}}
        - {name: uploads, persistentVolumeClaim: {claimName: uploads}}
